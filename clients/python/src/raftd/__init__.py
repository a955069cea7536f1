"""The client of raftd, a replicated store for AI agents."""

from ._adapters.conversations.user import ConversationInfo, ConversationPage, MatchPage, UserData
from ._adapters.copying.report import CopyIncomplete, CopyReport
from ._adapters.copying.run import copy_conversations
from ._adapters.replies import AsyncReplies
from ._base.errors import (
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
from ._client.api import Client
from ._client.api_async import AsyncClient
from ._client.purge import PurgeIncomplete, PurgeMember
from ._client.session import Session
from ._client.session_async import AsyncSession
from ._core.arguments import UNSET
from ._core.claims import Claim, Lease
from ._heaps.api import Heap, Heaps
from ._heaps.api_async import AsyncHeap, AsyncHeaps
from ._heaps.contents import Contents, HeapInfo, ListedHeap
from ._heaps.tags import TaggedHeap
from ._jobs.api import FailedJob, Queue
from ._jobs.api_async import AsyncFailedJob, AsyncQueue
from ._jobs.job import Job, QueueStats
from ._kv.keys import KeyValue
from ._kv.transactions import (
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
from ._leases.requests import Holder
from ._local.cluster import AsyncLocalCluster, LocalCluster, local
from ._logs.follower import Follower
from ._logs.follower_async import AsyncFollower
from ._logs.following import FollowedEntry
from ._logs.search import Match
from ._logs.sessions import Closure, Entry, Origin, SessionInfo, WriterInfo
from ._logs.views import SessionContents
from ._logs.writer import Writer
from ._logs.writer_async import AsyncWriter
from ._logs.writes import Message, WriteResult
from ._replies.api import Reply
from ._replies.api_async import AsyncReply
from ._replies.job_keys import NewJob
from ._replies.layout import ReplyInfo
from ._version import __version__
from ._watch.api import Watch
from ._watch.api_async import AsyncWatch
from ._watch.events import (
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
