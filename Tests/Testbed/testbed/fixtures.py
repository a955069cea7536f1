"""Nodes, clusters and commands that end with their test."""

import os
from contextlib import ExitStack, closing
from random import Random

import pytest

from .cluster import Cluster
from .node import Node
from .node_clock import NodeClock
from .programs import Programs
from .support.commands import Command
from .support.grpc import Channel
from .support.nodes import PATIENCE, STEADY, start
from .support.waiting import eventually


@pytest.fixture(scope="session")
def programs():
    return Programs.find()


@pytest.fixture(scope="session")
def seed():
    """Of this run. The header and the rerun command show it."""
    return int(os.environ["RAFTD_TEST_SEED"])


@pytest.fixture
def random(seed):
    return Random(seed)


@pytest.fixture(autouse=True)
def cleanup(tmp_path):
    """An ExitStack. Afterwards prints the ends of the logs, which pytest shows if the test failed."""
    with ExitStack() as stack:
        yield stack
    for log in sorted(tmp_path.glob("*.log")):
        print(log.name, *log.read_text(errors="replace").splitlines()[-30:], sep="\n  ")


@pytest.fixture
def spawn(cleanup):
    """Starts a `Command`."""
    return lambda *words, **options: cleanup.enter_context(closing(Command(*words, **options)))


@pytest.fixture
def connect(cleanup):
    """Opens a `Channel` of gRPC."""
    return lambda *arguments, **options: cleanup.enter_context(closing(Channel(*arguments, **options)))


@pytest.fixture
def node_clock(tmp_path, tmp_path_factory, monkeypatch):
    """The `NodeClock` of the nodes that start after it."""
    assert not any(tmp_path.glob("*.log")), "list node_clock before the fixtures that start nodes"
    clock = NodeClock(tmp_path_factory.mktemp("clock"))
    for name, value in clock.environment.items():
        monkeypatch.setenv(name, value)
    return clock


def kill_running(*nodes):
    for node in nodes:
        if node.is_running:
            node.kill()


@pytest.fixture
def new_cluster(programs, tmp_path, cleanup):
    """Makes a cluster that is not started. Its nodes list each other, or with `joins` all join the first. With
    `founders=1`, each starts alone."""

    def make(*flags, count=3, joins=False, founders=None, **more):
        founders = 1 if joins else founders
        cluster = Cluster.on_free_ports(programs, tmp_path, [*PATIENCE, *flags], count, founders=founders, **more)
        cluster.poll_seconds = 0.1
        for node in cluster.nodes[1:] if joins else []:
            node.arguments += ["--join", cluster.nodes[0].cluster_address]
        cleanup.callback(kill_running, *cluster.nodes)
        return cluster

    return make


@pytest.fixture
def started_cluster(new_cluster):
    """Makes a cluster whose nodes are ready."""

    def make(*flags, **more):
        cluster = new_cluster(*flags, **more)
        cluster.start(timeout=60)
        return cluster

    return make


@pytest.fixture
def cluster(started_cluster):
    """Three nodes."""
    return started_cluster()


@pytest.fixture
def steady_cluster(started_cluster):
    """Three nodes, for a test that an election would invalidate. They take longer to start."""
    return started_cluster(*STEADY)


@pytest.fixture
def member(started_cluster):
    """The node of a cluster of one, whose list of peers is empty."""
    return started_cluster("--peers", "", count=1).nodes[0]


@pytest.fixture
def new_node(programs, tmp_path, cleanup):
    """Makes a standalone node that is not started."""

    def make(*flags):
        node = Node.standalone(programs.raftd, tmp_path, tmp_path / "standalone.log", *PATIENCE, *flags)
        cleanup.callback(kill_running, node)
        return node

    return make


@pytest.fixture
def started_node(new_node):
    """Makes a standalone node that is ready."""

    def make(*flags):
        node = new_node(*flags)
        start(node)
        eventually("the node to be ready", lambda: node.is_ready)
        return node

    return make


@pytest.fixture
def node(started_node):
    return started_node()
