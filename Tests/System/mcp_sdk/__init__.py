"""Third-party MCP clients."""

import pytest
from testbed.packages import require

require("dev")
pytestmark = pytest.mark.extended
