"""LangGraph on raftd: RaftdSaver keeps the checkpoints of threads, and RaftdStore long-term memory.

Each takes a Client or an AsyncClient, and serves both `invoke` and `ainvoke`.
"""

try:
    import langgraph.checkpoint.base  # noqa: F401
except ImportError as error:
    raise ImportError("raftd.langgraph needs LangGraph: pip install 'raftd[langgraph]'") from error

from .._adapters.frameworks import check_minimums
from ._replies.streaming import stream_reply, thread_replies
from ._saver.saver import AsyncRaftdSaver, RaftdSaver
from ._saver.user import PendingInterrupt, UserThreads
from ._store.store import RaftdStore

check_minimums("langgraph", {"langgraph": (1, 3), "langgraph-checkpoint": (4, 4), "pydantic": (2, 10)})

__all__ = [
    "AsyncRaftdSaver",
    "PendingInterrupt",
    "RaftdSaver",
    "RaftdStore",
    "UserThreads",
    "stream_reply",
    "thread_replies",
]

for _class in (AsyncRaftdSaver, RaftdSaver, RaftdStore, UserThreads):
    # Where programs import it from, for messages.
    _class.__module__ = __name__
del _class
