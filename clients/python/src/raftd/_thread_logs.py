"""The warning for a delete by prefix that misses LangGraph threads. It does not import LangGraph."""

import logging

from . import _sessions as sessions
from ._messages import Answer, Call

LAYOUT_KEY = "langgraph/layout"
"""It exists once threads are stored in session logs."""
LOGS_PREFIX = "langgraph/"
CHECKPOINTS_PREFIX = "langgraph/checkpoints/"


def has_checkpoints(prefix: object) -> bool:
    """Whether the keys with this prefix can include checkpoints."""
    return isinstance(prefix, str) and (CHECKPOINTS_PREFIX.startswith(prefix) or prefix.startswith(CHECKPOINTS_PREFIX))


def any_remain(prefix: str) -> Call[bool]:
    """Whether a thread whose keys have this prefix has a log."""
    thread, slash, _ = prefix[len(CHECKPOINTS_PREFIX) :].partition("/")
    start = LOGS_PREFIX + thread

    def read(answer: Answer) -> bool:
        return any(not slash or name == start for name in answer.json()["sessions"])

    return Call(sessions.listing(start, "name", 1), read)


def warn(prefix: str) -> None:
    logging.getLogger("raftd").warning(
        "deleting the keys under %s misses the LangGraph threads that are stored in session logs. Delete them with "
        "saver.delete_thread(), or delete_sessions(%r).",
        prefix,
        LOGS_PREFIX,
    )
