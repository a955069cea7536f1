"""Fixtures of several features. Some folders replace `raftctl` by a subclass."""

from contextlib import closing

import pytest
from testbed.support.backups import Raftctl
from testbed.support.bucket import Bucket


@pytest.fixture
def raftctl(programs, tmp_path):
    return Raftctl(programs, tmp_path)


@pytest.fixture
def spare(new_cluster):
    """A node without data that is not started."""
    return new_cluster("--peers", "", count=1).nodes[0]


@pytest.fixture
def bucket(raftctl, cleanup, tmp_path):
    """Serves the folder `repo` through S3, as the default repository of `raftctl`."""
    bucket = cleanup.enter_context(closing(Bucket(tmp_path)))
    raftctl.environment |= bucket.environment | {"RAFTCTL_REPO": "s3:bucket/repo", "RCLONE_LOW_LEVEL_RETRIES": "1"}
    return bucket
