"""Keeps a run that resumes from writing to anything but the conversation in which it paused."""

from collections.abc import Iterable
from typing import Any

from .._conversations import Conversation
from .._errors import SessionChanged


async def append(log: Conversation, items: list[Any]) -> None:
    """Raises SessionChanged if the log is gone, or lacks a tool call whose output is among the items."""
    missing = _call_ids(items, "function_call_output") - _call_ids(items, "function_call")
    view = await log.load(None if missing else 0)
    if view is None or not missing <= _call_ids(view.data(), "function_call"):
        raise SessionChanged(
            f"write to session {log.name}: the conversation in which this run paused was deleted, has expired or was "
            "replaced. Nothing was changed: discard the run's state, and start a new run.",
            revision=None if view is None else view.revision,
        )
    await log.write(append=items)


def _call_ids(items: Iterable[Any], kind: str) -> set[Any]:
    return {item.get("call_id") for item in items if isinstance(item, dict) and item.get("type") == kind}
