"""Keeps `Command(resume=…)` from starting a graph with an empty state.

LangGraph does not tell a saver why it reads. It writes the answer in the background or not at all, so a rejected write
would not stop the graph's nodes. The run's input is therefore taken from the call stack.
"""

import sys

from langchain_core.runnables import RunnableConfig

from .. import NotFound
from ._keys import Address

LOOP_ENTRIES = ("SyncPregelLoop.__enter__", "AsyncPregelLoop.__aenter__")


def reject_resume(config: RunnableConfig) -> None:
    """Within a read that has found no checkpoint: raises NotFound if a top-level graph was to resume from it."""
    # Only the direct caller counts: a wrapper or subclass may find the checkpoint in another saver.
    frame = sys._getframe(1).f_back
    if frame is None or frame.f_code.co_qualname not in LOOP_ENTRIES:
        return
    loop = frame.f_locals.get("self")
    command = getattr(loop, "input", None)
    # The class is in the package `langgraph`, on which the saver does not depend.
    is_resume = type(command).__name__ == "Command" and getattr(command, "resume", None) is not None
    if is_resume and not getattr(loop, "is_nested", True):
        raise NotFound(
            f"thread {Address.of_config(config).thread}: the checkpoint to resume does not exist, or was deleted or "
            "has expired. Nothing was changed: start a new run."
        )
