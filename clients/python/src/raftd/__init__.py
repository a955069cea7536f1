"""The client of raftd, a replicated store for AI agents."""

from ._async.client import AsyncClient
from ._async.follower import AsyncFollower
from ._async.heaps import AsyncHeap, AsyncHeaps
from ._async.queue import AsyncFailedJob, AsyncQueue
from ._async.replies import AsyncReplies
from ._async.reply import AsyncReply
from ._async.session import AsyncSession
from ._async.watch import AsyncWatch
from ._async.writer import AsyncWriter
from ._contents import Contents, HeapInfo, ListedHeap
from ._conversations.user import ConversationInfo, ConversationPage, MatchPage, UserData
from ._copying.report import CopyIncomplete, CopyReport
from ._copying.run import copy_conversations
from ._errors import (
    Compacted,
    Conflict,
    Forbidden,
    InvalidRequest,
    LeaseHeld,
    LeaseLost,
    LocalClusterError,
    LogClosed,
    LogHasWriter,
    LogReset,
    LogTrimmed,
    NotFound,
    OutcomeErased,
    RaftdError,
    ReplyEnded,
    ReplyError,
    RetryAfter,
    SessionChanged,
    SourceChanged,
    Stopped,
    Unauthorized,
    Unavailable,
    WriterLost,
    WrongAddress,
)
from ._events import (
    Event,
    HeapDelete,
    HeapTags,
    HeapWrite,
    KeyChange,
    SessionAppend,
    SessionDelete,
    SessionExtend,
    SessionFork,
    SessionTrim,
    SessionTruncate,
    SessionUpdate,
)
from ._following import FollowedEntry
from ._heaps import TaggedHeap
from ._jobs.job import Job, QueueStats
from ._jobs.layout import NewJob
from ._keys import KeyValue
from ._lease import Claim, Lease
from ._leases import Holder
from ._local.cluster import AsyncLocalCluster, LocalCluster, local
from ._purge import PurgeIncomplete, PurgeMember
from ._replies import ReplyInfo
from ._search import Match
from ._session_views import SessionContents
from ._session_writes import Message, WriteResult
from ._sessions import UNSET, Closure, Entry, Origin, SessionInfo, WriterInfo
from ._sync.client import Client
from ._sync.follower import Follower
from ._sync.heaps import Heap, Heaps
from ._sync.queue import FailedJob, Queue
from ._sync.reply import Reply
from ._sync.session import Session
from ._sync.watch import Watch
from ._sync.writer import Writer
from ._transactions import (
    Condition,
    Delete,
    Exists,
    Get,
    Missing,
    Operation,
    Put,
    RevisionIs,
    TransactionResult,
    ValueIs,
)
from ._version import __version__

__all__ = [
    "__version__",
    "AsyncClient",
    "AsyncFailedJob",
    "AsyncFollower",
    "AsyncHeap",
    "AsyncHeaps",
    "AsyncLocalCluster",
    "AsyncQueue",
    "AsyncReplies",
    "AsyncReply",
    "AsyncSession",
    "AsyncWatch",
    "AsyncWriter",
    "Claim",
    "Client",
    "Closure",
    "Compacted",
    "Condition",
    "Conflict",
    "Contents",
    "ConversationInfo",
    "ConversationPage",
    "copy_conversations",
    "CopyIncomplete",
    "CopyReport",
    "Delete",
    "Entry",
    "Event",
    "Exists",
    "FailedJob",
    "FollowedEntry",
    "Follower",
    "Forbidden",
    "Get",
    "Heap",
    "HeapDelete",
    "HeapInfo",
    "Heaps",
    "HeapTags",
    "HeapWrite",
    "Holder",
    "InvalidRequest",
    "Job",
    "KeyChange",
    "KeyValue",
    "Lease",
    "LeaseHeld",
    "LeaseLost",
    "ListedHeap",
    "Match",
    "MatchPage",
    "local",
    "LocalCluster",
    "LocalClusterError",
    "LogClosed",
    "LogHasWriter",
    "LogReset",
    "LogTrimmed",
    "Message",
    "Missing",
    "NewJob",
    "NotFound",
    "Operation",
    "Origin",
    "OutcomeErased",
    "PurgeIncomplete",
    "PurgeMember",
    "Put",
    "Queue",
    "QueueStats",
    "RaftdError",
    "Reply",
    "ReplyEnded",
    "ReplyError",
    "ReplyInfo",
    "RetryAfter",
    "RevisionIs",
    "Session",
    "SessionAppend",
    "SessionChanged",
    "SessionContents",
    "SessionDelete",
    "SessionExtend",
    "SessionFork",
    "SessionInfo",
    "SessionTrim",
    "SessionTruncate",
    "SessionUpdate",
    "SourceChanged",
    "Stopped",
    "TaggedHeap",
    "TransactionResult",
    "Unauthorized",
    "Unavailable",
    "UNSET",
    "UserData",
    "ValueIs",
    "Watch",
    "Writer",
    "WriteResult",
    "WriterInfo",
    "WriterLost",
    "WrongAddress",
]

for _name in __all__:
    if isinstance(_value := globals()[_name], type):
        # Where programs import it from, for messages and for pickles.
        _value.__module__ = __name__
del _name, _value
