from contextlib import closing

import pytest
from raftd import Client
from testbed.cluster import Cluster

from .journal import Journal
from .supervisor import TIMEOUT_SECONDS, Supervisor


@pytest.fixture
def new_fleet(programs, tmp_path, cleanup):
    """Makes a `Supervisor` of three nodes. Unlike those of `cluster`, they have the default election timeouts."""

    def make(module, flags=None):
        cluster = cleanup.enter_context(Cluster.on_free_ports(programs, tmp_path, flags))
        cluster.start()
        return cleanup.enter_context(closing(Supervisor(cluster, module)))

    return make


@pytest.fixture
def journal(tmp_path):
    return Journal(tmp_path / "journal")


@pytest.fixture
def client(node, cleanup):
    return cleanup.enter_context(Client(node.url, timeout=TIMEOUT_SECONDS))
