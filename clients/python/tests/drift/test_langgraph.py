"""The LangGraph adapter without each of the private names that it uses."""

import pytest

from .adapters import Adapter

DECISIONS = ["frameworks/test_langgraph_decisions.py", "frameworks/test_langgraph_pruned.py"]
STORE = ["langgraph_saver/test_vanished.py"]
CLASSES = [
    "copying/test_failures.py::test_unreadable_threads_are_named_and_the_others_copied",
    "copying/test_failures.py::test_an_allowed_class_that_cannot_be_imported_fails_the_copy",
]
ADAPTER = Adapter(
    "langgraph",
    ["langgraph"],
    {
        "__pregel_resuming": DECISIONS,
        "checkpoint_map": DECISIONS,
        "__pregel_task_id": [
            "langgraph_saver/test_exclusive.py::test_a_graph_without_a_saver_runs_agents_with_one_in_parallel"
        ],
        "_allowed_msgpack_modules": CLASSES,
        "langgraph.checkpoint.serde.event_hooks": CLASSES,
    },
    # A loop's `config` is too common a word to rename. The tests of decisions hide it with the stack.
    # So are the locals of a tool's run. Without them, its result stays private.
    own={"_error", "_fields", "_getframe", "_log", "_loop", "_queue", "_replace", "_runner", "_serde", "config"}
    | {"content", "tool_call_id"},
)
OTHERS = Adapter(
    "langgraph",
    ["langgraph"],
    {
        "AsyncPregelLoop": DECISIONS + STORE,
        "SyncPregelLoop": STORE,
        "_DeltaSnapshot": [
            "copying/test_changes.py::test_snapshots_are_copied_to_a_saver_that_stores_values_by_version"
        ],
    },
)
"""Classes that the adapter recognizes without their names."""


def test_all_private_names_are_listed():
    ADAPTER.check_names()


@pytest.mark.nightly(job="frameworks")
@pytest.mark.parametrize("name", [*ADAPTER.names, *OTHERS.names])
def test_a_renamed_name(name, tmp_path):
    (ADAPTER if name in ADAPTER.names else OTHERS).check_renamed(name, tmp_path)
