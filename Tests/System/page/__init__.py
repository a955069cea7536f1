"""Pages in Chromium."""

import pytest
from testbed.packages import require

require("dev")
pytestmark = pytest.mark.debian("chromium")
