"""A cluster behind deploy/nginx.conf."""

import pytest
from testbed.packages import require

require("dev")
pytestmark = pytest.mark.debian("nginx")
