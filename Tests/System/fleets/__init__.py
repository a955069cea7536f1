"""Worker processes that share a cluster, while they and its leader are paused or killed."""

import pytest
from testbed.packages import require

require("dev")
pytestmark = pytest.mark.extended
