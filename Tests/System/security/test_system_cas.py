"""Without --ca, raftctl trusts the system's CAs, and loads them only for a connection with TLS."""

import os

from testbed.support.backups import Raftctl


def test_a_command_without_tls_does_not_read_them(programs, node, tmp_path):
    os.mkfifo(never_opens := tmp_path / "cas.pem")
    raftctl = Raftctl(programs, tmp_path)
    raftctl.connect(node)
    raftctl("get", "absent", status=2, SSL_CERT_FILE=str(never_opens))


def test_a_command_with_tls_trusts_them(programs, secure, tmp_path):
    raftctl = Raftctl(programs, tmp_path)
    words = ["get", "absent", "--endpoints", secure.cluster.nodes[0].url]
    raftctl(*words, status=2, SSL_CERT_FILE=str(secure.authority.file), RAFTCTL_TOKEN=secure.token)
