"""The client of raftd, a replicated store of keys and session logs."""

from ._async.client import AsyncClient, AsyncSession
from ._async.heaps import AsyncHeap, AsyncHeaps
from ._async.watch import AsyncWatch
from ._contents import Contents, HeapInfo, ListedHeap
from ._errors import (
    Compacted,
    Conflict,
    Forbidden,
    InvalidRequest,
    LeaseHeld,
    LeaseLost,
    NotFound,
    RaftdError,
    SourceChanged,
    Unauthorized,
    Unavailable,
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
    SessionFork,
    SessionTrim,
)
from ._heaps import TaggedHeap
from ._keys import KeyValue
from ._lease import Claim, Lease
from ._leases import Holder
from ._sessions import UNSET, Entry, Origin, SessionInfo
from ._sync.client import Client, Session
from ._sync.heaps import Heap, Heaps
from ._sync.watch import Watch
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
    "AsyncHeap",
    "AsyncHeaps",
    "AsyncSession",
    "AsyncWatch",
    "Claim",
    "Client",
    "Compacted",
    "Condition",
    "Conflict",
    "Contents",
    "Delete",
    "Entry",
    "Event",
    "Exists",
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
    "KeyChange",
    "KeyValue",
    "Lease",
    "LeaseHeld",
    "LeaseLost",
    "ListedHeap",
    "Missing",
    "NotFound",
    "Operation",
    "Origin",
    "Put",
    "RaftdError",
    "RevisionIs",
    "Session",
    "SessionAppend",
    "SessionDelete",
    "SessionFork",
    "SessionInfo",
    "SessionTrim",
    "SourceChanged",
    "TaggedHeap",
    "TransactionResult",
    "Unauthorized",
    "Unavailable",
    "UNSET",
    "ValueIs",
    "Watch",
    "WrongAddress",
]

for _name in __all__:
    if isinstance(_value := globals()[_name], type):
        # Where programs import it from, for messages and for pickles.
        _value.__module__ = __name__
del _name, _value
