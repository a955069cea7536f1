"""`copy_conversations`, between raftd and the frameworks' own stores."""

import os

import pytest
from testbed.packages import require

require("dev")
pytestmark = pytest.mark.extended
os.environ |= {"OPENAI_AGENTS_DISABLE_TRACING": "1", "OTEL_SDK_DISABLED": "true"}
