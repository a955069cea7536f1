"""raftctl in the test's folder."""

import pytest
from testbed.support.exports import Exporter


@pytest.fixture
def offline(programs, tmp_path):
    """Not connected to a node."""
    return Exporter(programs, tmp_path)


@pytest.fixture
def raftctl(offline, node):
    """Connected to `node`."""
    offline.connect(node)
    return offline
