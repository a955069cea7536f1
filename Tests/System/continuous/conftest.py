"""raftctl in the test's folder, whose default repository is `repo` there."""

from contextlib import closing

import pytest
from testbed.support.bucket import Bucket
from testbed.support.continuous import Data, Operator


@pytest.fixture
def raftctl(programs, tmp_path, cleanup):
    return Operator(programs, tmp_path, cleanup)


@pytest.fixture
def data(raftctl, node):
    """Writes to a standalone node, which `raftctl` is connected to."""
    raftctl.connect(node)
    return Data(node)


@pytest.fixture
def spare(new_cluster):
    """A node without data that is not started."""
    return new_cluster("--peers", "", count=1).nodes[0]


@pytest.fixture
def bucket(raftctl, cleanup, tmp_path):
    """Serves the repository through S3. `raftctl.replayed` still reads the folder."""
    bucket = cleanup.enter_context(closing(Bucket(tmp_path)))
    raftctl.environment |= bucket.environment | {"RAFTCTL_REPO": "s3:bucket/repo", "RCLONE_LOW_LEVEL_RETRIES": "1"}
    return bucket
