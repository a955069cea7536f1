"""Tells the log of a thread from a foreign one: any program may have logs under `langgraph/`."""

import re
from collections.abc import Mapping, Sequence
from typing import Any

from ... import Conflict, Forbidden, InvalidRequest, NotFound, SessionInfo, WrongAddress
from ..._core.steps import Steps, answer_to
from ..._logs import sessions, views
from .._common import keys

KEYS_ONLY = (Forbidden, InvalidRequest, NotFound, WrongAddress)
"""What a read of logs raises if the token, a proxy or an old cluster offers only keys."""
_RUN_NAME = re.compile("([0-9a-f]{16})?")


class ForeignLog(Conflict):
    """A write needs the name that a foreign log has."""

    @classmethod
    def of(cls, thread: str) -> "ForeignLog":
        return cls(
            f"the session log {keys.log_name(thread)} is not a LangGraph thread, so the saver does not write to it. "
            "Move that log to another name, or continue under another thread_id: copy_thread() copies the checkpoints."
        )


def is_thread(state: Mapping[str, Any] | None, last: Sequence[Any] = ()) -> bool:
    """`last` has the data of the last entry. Either is enough, since a program may have changed the other."""
    match (state or {}).get("writer"), last:
        case [str(run), int()], _ if _RUN_NAME.fullmatch(run):
            return True
        case _, [{"kind": str(), "at": int(), "check": int(), "body": str()}]:
            return True
    return False


def can_read_log(thread: str) -> Steps[bool]:
    try:
        yield from answer_to(sessions.info(keys.log_name(thread)))
    except KEYS_ONLY:
        return False
    return True


def thread_info(thread: str) -> Steps[SessionInfo | None]:
    """None if the log is absent or foreign. It also works for a damaged thread."""
    info = yield from answer_to(sessions.info(keys.log_name(thread)))
    if info is None or is_thread(info.state):
        return info
    view, _ = yield from answer_to(views.page(info.name, "index,data", 1, None))
    return info if view and is_thread(view.state, view.data()) else None
