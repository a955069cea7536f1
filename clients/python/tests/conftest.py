"""The nodes that the tests of one file share."""

import os
from collections.abc import Iterator
from inspect import unwrap
from math import inf
from pathlib import Path

import pytest
from raftd import AsyncClient, AsyncSession, Client, Session
from raftd._core.failover import LONGEST_TIMEOUT
from secured import Closed
from testbed.cluster import Cluster
from testbed.node import Node
from testbed.operator import Operator
from testbed.programs import Programs

PATIENCE = ["--election-timeout-min=1000", "--election-timeout-max=1500"]
"""With the default timeouts, a busy machine may keep no leader for long enough to complete a call."""
LONG_TTL = 600.0


@pytest.fixture(autouse=True)
def patient_clients(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Unless a test is extended, only a timeout or lease TTL that it passes may expire."""
    if request.path.parent == Path(__file__).parent and not request.node.get_closest_marker("extended"):
        monkeypatch.setattr("raftd._core.failover.LOOKUP_SECONDS", LONGEST_TIMEOUT)
        monkeypatch.setattr("raftd._core.survey.FIRST_DELAY_SECONDS", inf)
        for defaults in (Client.__init__.__kwdefaults__, AsyncClient.__init__.__kwdefaults__):
            assert defaults
            monkeypatch.setitem(defaults, "timeout", LONGEST_TIMEOUT)
        for method in (Client.lease, AsyncClient.lease):
            monkeypatch.setitem(unwrap(method).__kwdefaults__, "ttl", LONG_TTL)
        for holder in (Session.reply, Session.writer, AsyncSession.reply, AsyncSession.writer):
            monkeypatch.setitem(unwrap(holder).__kwdefaults__, "lease_ttl", LONG_TTL)


@pytest.fixture(scope="module")
def cluster(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Three nodes, which the tests of one file share."""
    with Cluster.on_free_ports(programs, tmp_path_factory.mktemp("cluster"), PATIENCE) as cluster:
        cluster.start()
        yield cluster


@pytest.fixture(scope="module")
def node(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """A cluster of one node, which the tests of one file share and never stop."""
    with Cluster.on_free_ports(programs, tmp_path_factory.mktemp("node"), PATIENCE, count=1) as cluster:
        cluster.start()
        yield cluster.nodes[0]


@pytest.fixture(scope="module")
def urls(cluster: Cluster) -> list[str]:
    return [node.url for node in cluster.nodes]


@pytest.fixture(scope="module")
def closed(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Closed]:
    folder = Path(tmp_path_factory.mktemp("closed"))
    # Nodes refuse keys that others can read.
    mask = os.umask(0o077)
    operator = Operator(programs.raftctl, folder / "cluster.pem")
    operator.run("cert", "new", operator.authorities)
    flags = [f"--cluster-ca={operator.authorities}", "--http-cert=auto", *PATIENCE]
    with Cluster.on_free_ports(programs, folder / "data", flags, authorities=operator.authorities) as cluster:
        cluster.start()
        yield Closed(cluster, operator)
    os.umask(mask)
