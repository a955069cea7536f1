"""The official MCP SDK and fastmcp use every tool through every transport, also with TLS and tokens."""

import pytest
from testbed.packages import require

require("dev")
pytestmark = pytest.mark.extended
