"""Conformance to /openapi.json."""

import pytest
from testbed.packages import require

require("dev")
pytestmark = pytest.mark.extended
