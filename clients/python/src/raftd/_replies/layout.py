"""How replies are stored. The JavaScript client uses the same layout.

| log | contents |
| --- | --- |
| `CHAT` | the conversation. Its state has `reply`, the id of the reply in progress |
| `CHAT/@raftd/replies` | holds `reply` instead, if an agent framework owns `CHAT`, and the pending messages |
| `CHAT/@raftd/replies/ID` | text as strings, activity as objects, and last a custom message with the id `message` |

The state of a reply's log has `timeout`, `keep_partial`, the `leases` that a stop releases, a framework's `mark` and
`notes`, the id that it `decides` or that it `asks` a pending question, and `rejected` if the conversation did not
accept the message. `starts` counts the calls of `start` that may rely on the log, if there have been several.
It is `decided` if it carries out a decision without such an id, and `encrypted` if its pieces are. A complete
reply has a `reason` if its decision has run nothing.
A reply with a queued job has `job`, with its `queue` and `id`, and the `log_ttl` that applies once it has ended. It has
`retrying` once an attempt at that job has failed.
The reason of a stopped log is `STATUS` or `STATUS: REASON`.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any, Literal, cast

from .._base.errors import ReplyEnded, ReplyError, RetryAfter, Unavailable
from .._core.arguments import check
from .._logs.sessions import ATTACHED, Entry, SessionInfo
from .._logs.writes import MAX_REASON_BYTES

ReplyStatus = Literal["open", "complete", "stopped", "superseded", "failed", "gone"]

POINTER = "reply"
RETRYING = "retrying"
MESSAGE_ID = "message"
OVERDUE = "no job has worked on it"
QUEUED_TTL = 86400.0
"""The least TTL of an open reply's log if it has a job, which may wait behind a backlog."""
INCOMPLETE = ("stopped", "superseded", "failed")
INTERRUPTED = "The call was interrupted, and may or may not have been executed."
"""What a model gets instead of a tool's result. Stored LangGraph messages are recognized by this text."""
WITHDRAWN = "The user sent another message instead of approving this call. The tool did not run."
"""The same for a call that still waited for its approval."""


class Postponed(Unavailable):
    """A queued job frees its worker for the job that it waits for. The queue runs it again, and counts no attempt."""


@dataclass(frozen=True)
class ReplyInfo:
    """The status of a reply, and its text so far."""

    status: ReplyStatus
    """`gone` if it was never started, was deleted or has expired."""
    reason: str | None = None
    text: str = ""
    retrying: bool = field(default=False, compare=False)
    """True while an open reply's job has failed, and the next attempt has written nothing yet."""


def pointer_log(chat: str) -> str:
    return f"{chat}{ATTACHED}replies"


def log_name(chat: str, id: str) -> str:
    if not isinstance(id, str):
        raise TypeError(f"the id of a reply must be a str, not {type(id).__name__}")
    if not id:
        raise ValueError("the id of a reply must not be empty")
    return f"{pointer_log(chat)}/{id}"


def initial_state(keep_partial: bool, timeout: float, log_ttl: float) -> dict[str, Any]:
    """Checks these arguments of `start`."""
    check(keep_partial=keep_partial, timeout=timeout, log_ttl=log_ttl)
    if not timeout > 0:
        raise ValueError(f"timeout must be more than 0, not {timeout}")
    return {"timeout": float(min(timeout, log_ttl)), "keep_partial": keep_partial}


def pointer_of(state: dict[str, Any] | None) -> str | None:
    id = (state or {}).get(POINTER)
    return id if isinstance(id, str) and id else None


def close_reason(status: ReplyStatus, reason: str | None) -> str:
    text = f"{status}: {reason}" if reason else status
    return text.encode(errors="replace")[:MAX_REASON_BYTES].decode(errors="ignore")


def decisive(error: BaseException) -> BaseException:
    """The member of an exception group that decides what becomes of a reply and its job."""
    if not isinstance(error, BaseExceptionGroup):
        return error
    return max(
        map(decisive, error.exceptions),
        key=lambda each: (isinstance(each, ReplyError), isinstance(each, RetryAfter), not isinstance(each, ReplyEnded)),
    )


def public_reason(error: BaseException) -> str:
    """The text of an arbitrary exception may quote a prompt or a key."""
    error = decisive(error)
    return str(error) if isinstance(error, ReplyError) else type(error).__name__


def outcome_of(log: SessionInfo | None) -> ReplyInfo:
    """Without the text."""
    if log is None:
        return ReplyInfo("gone")
    if log.closed is None:
        return ReplyInfo("open", retrying=RETRYING in (log.state or {}) and (is_unattended(log) or not log.next_index))
    if not log.closed.stopped:
        state = log.state or {}
        return (
            ReplyInfo("failed", state["rejected"])
            if "rejected" in state
            else ReplyInfo("complete", state.get("reason"))
        )
    status, _, reason = (log.closed.reason or "").partition(": ")
    if status in INCOMPLETE:
        return ReplyInfo(cast(ReplyStatus, status), reason or None)
    return ReplyInfo("stopped", log.closed.reason)


def is_decided(state: dict[str, Any] | None) -> bool:
    """Whether the reply with this state carries out a decision. A new question then waits for its end."""
    return state is not None and ("decides" in state or "decided" in state)


def is_unattended(log: SessionInfo) -> bool:
    return log.closed is None and (log.writer is None or log.writer.lost)


def timeout_of(log: SessionInfo) -> float:
    return float((log.state or {}).get("timeout", float("inf")))


def idle_seconds(log: SessionInfo) -> float:
    """Since the last write or renewal, on the cluster's clock. Up to 30 s too low."""
    return 0.0 if log.ttl is None or log.expires_in is None else log.ttl - log.expires_in


def text_of(entries: Iterable[Entry]) -> str:
    text = "".join(entry.data for entry in entries if entry.id is None and isinstance(entry.data, str))
    # JavaScript may split a surrogate pair between two entries.
    return text.encode("utf-16", "surrogatepass").decode("utf-16", "surrogatepass")


def message_of(outcome: ReplyInfo, entries: list[Entry]) -> Any:
    """What the conversation gets."""
    if outcome.status == "complete" and entries and entries[-1].id == MESSAGE_ID:
        return entries[-1].data
    message = {"role": "assistant", "content": text_of(entries)}
    return message if outcome.status == "complete" else message | {"status": outcome.status, "reason": outcome.reason}


def tool_call(name: str | None, call_id: str | None) -> dict[str, Any]:
    """Arguments and results are left out: they may be meant for the model only."""
    return {"type": "tool_call", "name": name, "call_id": call_id}


def approval(name: str | None, call_id: str | None) -> dict[str, Any]:
    return {"type": "approval", "name": name, "call_id": call_id}


def is_pause(piece: Any, decided: str) -> bool:
    """Whether it is an adapter's request for any decision, or an activity that names this one."""
    return isinstance(piece, dict) and (piece.get("type") in ("approval", "interrupt") or decided in piece.values())


def tool_result(call_id: str | None, is_error: bool) -> dict[str, Any]:
    """A denied call is an error too."""
    return {"type": "tool_result", "call_id": call_id} | ({"is_error": True} if is_error else {})


def ended(name: str, outcome: ReplyInfo) -> ReplyEnded:
    reason = f" ({outcome.reason})" if outcome.reason else ""
    problem = {
        "complete": "it is complete",
        "stopped": f"it was stopped{reason}",
        "superseded": "a newer reply has superseded it",
        "failed": f"it has failed{reason}",
        "gone": "it was deleted or has expired, or start() was never called",
    }[outcome.status]
    return ReplyEnded(f"reply {name}: {problem}. Do not retry the job.", status=outcome.status, reason=outcome.reason)
