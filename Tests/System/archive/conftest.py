"""raftctl in the test's folder."""

import pytest
from testbed.support.backups import Raftctl


@pytest.fixture
def raftctl(programs, tmp_path):
    return Raftctl(programs, tmp_path)
