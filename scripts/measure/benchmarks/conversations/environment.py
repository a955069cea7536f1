"""The interpreter with the OpenAI Agents SDK and this checkout's client."""

import os
import sys
from pathlib import Path

from testbed.packages import require
from testbed.programs import REPOSITORY


def require_sdk() -> None:
    """Restarts the script in that interpreter if necessary. The SDK exports no traces."""
    os.environ["OPENAI_AGENTS_DISABLE_TRACING"] = "1"
    require("conversations", Path(__file__).with_name("requirements.txt"))
    sys.path.insert(0, str(REPOSITORY / "clients" / "python" / "src"))
