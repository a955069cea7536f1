"""Nodes and clients for the tests, and the event loop of the asynchronous ones."""

import asyncio
import os
from collections.abc import Callable, Iterator
from contextlib import AsyncExitStack, ExitStack
from inspect import iscoroutinefunction, signature, unwrap
from math import inf
from pathlib import Path
from typing import Any

import pytest
from raftd import AsyncClient, AsyncSession, Client, Session
from raftd._core.failover import LONGEST_TIMEOUT
from replies import LONG
from secured import Closed
from testbed.cluster import Cluster
from testbed.node import Node
from testbed.operator import Operator
from testbed.programs import Programs

PATIENCE = ["--election-timeout-min=1000", "--election-timeout-max=1500"]
"""With the default timeouts, a busy machine may keep no leader for long enough to complete a call."""
LONG_TTL = 600.0


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Runs an asynchronous test in a new event loop, which also closes each AsyncClient among its fixtures."""
    test = pyfuncitem.obj
    if not iscoroutinefunction(test):
        return None
    fixtures: dict[str, Any] = pyfuncitem.funcargs

    async def main() -> None:
        async with AsyncExitStack() as stack:
            for each in fixtures.values():
                if isinstance(each, AsyncClient):
                    await stack.enter_async_context(each)
            async with asyncio.timeout(fixtures.get("time_limit")):
                await test(**{name: fixtures[name] for name in signature(test).parameters})

    asyncio.run(main())
    return True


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
def shared_node(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Callable[..., Node]]:
    """Starts a cluster of one node with the given flags. It runs until the tests of the file have ended."""

    def start(*flags: str) -> Node:
        folder = tmp_path_factory.mktemp("node")
        cluster = stack.enter_context(Cluster.on_free_ports(programs, folder, list(flags), count=1))
        cluster.start()
        return cluster.nodes[0]

    with ExitStack() as stack:
        yield start


@pytest.fixture(scope="module")
def node(shared_node: Callable[..., Node]) -> Node:
    """A cluster of one node, which the tests of one file share and never stop."""
    return shared_node(*PATIENCE)


@pytest.fixture
def time_limit() -> float:
    """Seconds, for an asynchronous test that depends on this fixture."""
    return 2 * LONG


@pytest.fixture
def client(request: pytest.FixtureRequest, node: Node, time_limit: float) -> Iterator[Client | AsyncClient]:
    """A client of `node`. An asynchronous test gets an AsyncClient."""
    if iscoroutinefunction(request.function):
        yield AsyncClient(node.url, timeout=50)
    else:
        with Client(node.url, timeout=50) as client:
            yield client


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
