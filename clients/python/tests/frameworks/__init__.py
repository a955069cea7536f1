"""The client under Gunicorn, Celery, Streamlit, LangGraph and mypy."""

import pytest
from testbed.packages import require

require("dev")
pytestmark = pytest.mark.extended
