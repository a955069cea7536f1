"""What tests share: three nodes, and a seed for all that is random."""

import os
from collections.abc import Iterator
from pathlib import Path
from random import Random, SystemRandom

import pytest
from secured import Closed
from testbed.cluster import Cluster
from testbed.node import Node
from testbed.operator import Operator
from testbed.programs import Programs

SEED = int(os.environ.get("RAFTD_TEST_SEED") or SystemRandom().randrange(1_000_000))
# The workers of xdist inherit it.
os.environ["RAFTD_TEST_SEED"] = str(SEED)


def pytest_report_header() -> str:
    return f"seed {SEED}; RAFTD_TEST_SEED={SEED} repeats it"


@pytest.fixture
def random() -> Random:
    return Random(SEED)


@pytest.fixture(scope="session")
def programs() -> Programs:
    return Programs.find()


@pytest.fixture(scope="module")
def cluster(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Three nodes, which the tests of one file share."""
    with Cluster.on_free_ports(programs, Path(tmp_path_factory.mktemp("cluster"))) as cluster:
        cluster.start()
        yield cluster


@pytest.fixture(scope="session")
def node(programs: Programs, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """A cluster of one node, for tests that never stop it."""
    with Cluster.on_free_ports(programs, tmp_path_factory.mktemp("node"), count=1) as cluster:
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
    flags = [f"--cluster-ca={operator.authorities}", "--http-cert=auto"]
    with Cluster.on_free_ports(programs, folder / "data", flags, authorities=operator.authorities) as cluster:
        cluster.start()
        yield Closed(cluster, operator)
    os.umask(mask)
