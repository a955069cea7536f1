"""Clusters of an older release. Options replace the release and the links of a test's `plan`:

pytest Tests/System/upgrades -m 'nightly(short=True)' --from=PATH --links=30,50
"""

from pathlib import Path

import pytest
from testbed.cluster import Cluster
from testbed.history import released_programs
from testbed.links import Network, parse_link
from testbed.packages import require_debian
from testbed.programs import Programs


def pytest_addoption(parser):
    parser.addoption("--from", metavar="RELEASE", help="upgrade from this version, or from this path to its binaries")
    parser.addoption("--links", type=parse_link, metavar="RTT,MBIT", help="upgrade on links of these ms and Mbit/s")


@pytest.fixture
def old(plan, programs, pytestconfig):
    """The older binaries."""
    source = pytestconfig.getoption("from", None) or plan.release
    if source is None:
        return programs
    if "/" not in source:
        return released_programs(source)
    return Programs(Path(source, "raftd").resolve(), Path(source, "raftctl").resolve())


@pytest.fixture
def old_cluster(plan, old, tmp_path, cleanup, pytestconfig):
    """Makes a cluster of the older release whose nodes are ready."""

    def make(*flags):
        create = Cluster.on_free_ports
        if link := pytestconfig.getoption("links", None):
            require_debian("iproute2")
            network = cleanup.enter_context(Network(3))
            network.set_all(link)
            create = network.cluster
        cluster = cleanup.enter_context(create(old, tmp_path, [*flags, *plan.flags]))
        cluster.start()
        return cluster

    return make
