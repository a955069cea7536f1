"""The ADK adapter without each of the private names that it uses."""

import pytest

from .adapters import Adapter

STORE = ["agent_sdks/test_adk_storage.py", "agent_sdks/test_adk_runner.py::test_it_works_behind_the_buffered_service"]
REPLIES = ["agent_sdks/test_adk_replies.py::test_a_rerun_tells_two_calls_of_a_subagent_apart"]
HOOKS = ["on_user_message", "before_agent", "before_model", "before_tool", "after_tool", "after_agent"]
ADAPTER = Adapter(
    "google_adk",
    ["google.adk"],
    {
        "_storage_update_marker": STORE + REPLIES,
        "_require_confirmation": REPLIES,
        "PluginManager": STORE + REPLIES,
        **{f"run_{hook}_callback": REPLIES for hook in HOOKS},
    },
    own={"_append", "_log", "_run", "_session", "_session_id", "_store", "_transport", "_values", "_write"},
)


def test_all_private_names_are_listed():
    ADAPTER.check_names()


@pytest.mark.nightly(job="frameworks")
@pytest.mark.parametrize("name", ADAPTER.names)
def test_a_renamed_name(name, tmp_path):
    ADAPTER.check_renamed(name, tmp_path)
