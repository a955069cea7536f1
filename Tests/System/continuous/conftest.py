"""raftctl in the test's folder, whose default repository is `repo` there."""

import pytest
from testbed.support.continuous import Data, Operator


@pytest.fixture
def raftctl(programs, tmp_path, cleanup):
    return Operator(programs, tmp_path, cleanup)


@pytest.fixture
def data(raftctl, node):
    """Writes to a standalone node, which `raftctl` is connected to."""
    raftctl.connect(node)
    return Data(node)
