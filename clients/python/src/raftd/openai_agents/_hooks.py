"""The private types of the SDK's own stores. Any release may drop or change them, so each is checked before use."""

from collections.abc import Awaitable, Callable
from typing import Any

from agents.memory import session as sdk_session


def report_window(session: object, limit: int | None) -> None:
    """Tells the runner which limit a read applies. It then drops a tool's output whose call is outside the window."""
    try:
        window = session._take_history_window()  # type: ignore[attr-defined]
        if window is not None:
            window.limit = limit
    except (AttributeError, TypeError):
        pass


def snapshot(items: list[Any], is_complete: bool, replace_suffix: Callable[[int, list[Any]], Awaitable[bool]]) -> Any:
    """The newest items for a partial compaction. None makes the SDK compact only complete histories."""
    try:
        return sdk_session._CompactionSnapshot(items=items, complete=is_complete, replace_suffix=replace_suffix)
    except (AttributeError, TypeError):
        return None
