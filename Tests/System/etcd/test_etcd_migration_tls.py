"""Moves an etcd that demands client certificates to raftd as docs/etcd/migration.md says, with etcdctl as client."""

import signal

import pytest
from testbed.support.commands import output_of, run
from testbed.support.migration import SecureMigration

pytestmark = pytest.mark.debian("etcd-client", "etcd-server", "openssl")
APISERVER = "kube-apiserver-etcd-client"


def test_clients_keep_their_certificates_and_watches(programs, tmp_path, cleanup, spawn):
    migration = SecureMigration(programs, tmp_path, cleanup, spawn)
    client = migration.client(APISERVER)
    etcdctl = {
        member.url: ["etcdctl", "--dial-timeout=30s", "--command-timeout=30s", "--endpoints", member.url]
        for member in migration.members
    }
    first = next(iter(etcdctl.values()))
    output_of(*first, "put", "key", "before", env=client)
    # The member that stops last has no leader, so etcd 3.5 itself cancels a watch of etcdctl there.
    watches = [spawn(*command, "watch", "key", "--rev=1", env=client) for command in list(etcdctl.values())[:2]]
    for watch in watches:
        watch.wait_for("before\n")

    migration.check()
    # With TLS, a stopping etcd cancels a watch that reconnects before the process has exited.
    for watch in watches:
        watch.process.send_signal(signal.SIGSTOP)
    migration.stop_etcd()
    for watch in watches:
        watch.process.send_signal(signal.SIGCONT)
    migration.start_raftd()
    migration.wait_for_voters()
    for url, command in etcdctl.items():
        output_of(*command, "put", "key", url, env=client)
    expected = "".join(f"PUT\nkey\n{value}\n" for value in ["before", *etcdctl])
    for watch in watches:
        watch.wait_for(expected)
        assert watch.output == expected

    members = output_of(*first, "member", "list", env=client)
    assert all(url in members for url in etcdctl), members
    output_of(*first, "endpoint", "health", "--cluster", env=migration.environment)
    output_of(*first, "snapshot", "save", tmp_path / "raftd.backup", env=migration.environment)
    for command in etcdctl.values():
        for name, reason in [("unknown", "permission denied"), (None, "user name is empty")]:
            status, output = run(*command, "get", "key", env=migration.client(name))
            assert status != 0 and reason in output, output
