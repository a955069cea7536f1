"""The adapters for the Claude, OpenAI and ADK frameworks."""

import pytest
from testbed.packages import require

require("dev")
pytestmark = pytest.mark.extended
