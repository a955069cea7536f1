"""Three nodes with TLS on both ports, closed by a token."""

from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from uuid import uuid4

from testbed.cluster import Cluster

from .commands import output_of
from .nodes import PATIENCE
from .tokens import require_tokens


class Authority:
    """A new certificate authority in a folder."""

    def __init__(self, raftctl, folder):
        self._raftctl = raftctl
        self.file = folder / f"authority-{uuid4()}.pem"
        output_of(raftctl, "cert", "new", self.file)

    def issue(self, name) -> Path:
        """The file with a new certificate and its key."""
        file = self.file.with_name(f"{name}-{uuid4()}.pem")
        output_of(self._raftctl, "cert", "issue", "--ca", self.file, "--name", name, file)
        return file


@dataclass
class Secure:
    cluster: Cluster
    authority: Authority
    token: str
    """An administrator's."""


@contextmanager
def secure_cluster(programs, folder):
    authority = Authority(programs.raftctl, folder)
    flags = [f"--cluster-ca={authority.file}", "--http-cert=auto", *PATIENCE]
    with Cluster.on_free_ports(programs, folder, flags, authorities=authority.file) as cluster:
        cluster.poll_seconds = 0.1
        cluster.start(timeout=60)
        token = require_tokens(cluster.wait_leader()).access.token
        cluster.wait_caught_up()
        yield Secure(cluster, authority, token)
