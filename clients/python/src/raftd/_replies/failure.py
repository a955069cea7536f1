"""Decides whether a failed reply may open again, which it may only while nothing has followed it.

A failed job outlives its reply's log. So `CHAT/@raftd/replies` keeps a record of the last failure under the name of the
pointer, where a framework's next reply overwrites it. It has the reply's `id`, its `state`, and the epoch and next
index at the `end` of the conversation. Without a record, as after a worker's death, the remaining logs decide."""

from dataclasses import replace
from typing import Any

from .._core.arguments import UNSET
from .._core.steps import Steps, answer_to
from .._kv import keys
from .._logs import sessions
from .._logs.operations import Log
from .._logs.sessions import Entry, SessionInfo
from .._logs.views import SessionContents
from .._logs.writes import Write
from . import layout as replies
from .job_keys import Layout
from .layout import POINTER
from .operations import ReplyLog

RECORD_TTL = 30 * 86400.0
NEWEST_LOGS = 8
"""More than the reply itself and the records of an adapter."""


class Failure:
    def __init__(self, reply: ReplyLog, conversation: str, job: dict[str, str]):
        self._reply = reply
        self._job = job
        self._conversation = Log(reply.log.cluster, conversation)
        self._holder = Log(reply.log.cluster, replies.pointer_log(conversation))

    def state(self, failed: SessionInfo | None, chat: SessionContents) -> Steps[dict[str, Any] | None]:
        """The state of the reopened reply, or None. `failed` is its closed log, and `chat` the pointer's last entry."""
        if not chat.revision or replies.pointer_of(chat.state):
            return None
        holder = yield from self._holder.read()
        conversation = (yield from self._conversation.read(last=1)) if self._reply.framework else chat
        record = holder.state.get(POINTER)
        is_own = isinstance(record, dict) and record["id"] == self._reply.id
        keeps_partial = self.partial_index(chat) is not None
        default = replies.initial_state(keeps_partial, 60.0, 3600.0) | {"log_ttl": 3600.0}
        state = default | ((failed.state or {}) if failed else holder.state[POINTER]["state"] if is_own else {})
        askers = [each.data["reply"] for each in holder.entries if not each.data.get("is_partial")]
        if askers[-1:] == [self._reply.id] and "mark" not in state:
            return state
        since = yield from self._since(failed)
        if isinstance(record, dict) and holder.revision > since:
            return state if is_own and record["end"] == _end_of(conversation) else None
        if conversation.epoch > since or (yield from self._newer(since)):
            return None
        last = conversation.entries + chat.entries
        others = [each for each in last if not self._is_partial(each)]
        if failed and failed.changed_at:
            return state if all(each.timestamp <= failed.changed_at for each in others) else None
        # Nothing shows to which reply a framework's last turn belongs.
        return None if self._reply.framework or any(map(_may_be_answer, others)) else state

    def record(self, state: dict[str, Any], chat: SessionContents) -> Steps[SessionContents]:
        """Returns `chat` at its new revision. Raises SessionChanged if that of a framework has changed."""
        conversation = (yield from self._conversation.read(last=1)) if self._reply.framework else chat
        info = yield from self._conversation.info()
        # The log of a framework's pointer must outlive that of the reply.
        ttl = max(min(RECORD_TTL, (info and info.ttl) or RECORD_TTL), state["log_ttl"])
        record = {POINTER: {"id": self._reply.id, "state": state, "end": _end_of(conversation)}}
        if not self._reply.framework:
            yield from self._holder.write(Write(set=record, ttl=ttl), must_exist=False)
            return chat
        result = yield from self._holder.write(Write(set=record, ttl=UNSET if chat.entries else ttl), chat.revision)
        return replace(chat, revision=result.revision)

    def is_answered(self, failed: SessionInfo | None) -> Steps[bool]:
        """Whether a later reply has completed, and so has had the question."""
        newer = yield from self._newer((yield from self._since(failed)))
        # A decision can end after the start of a reply that waits for it.
        return any(replies.outcome_of(it).status == "complete" and not replies.is_decided(it.state) for it in newer)

    def partial_index(self, chat: SessionContents) -> int | None:
        """Of the text that `keep_partial` has stored."""
        return next((each.index for each in chat.entries if self._is_partial(each)), None)

    def _is_partial(self, entry: Entry) -> bool:
        data = entry.data if isinstance(entry.data, dict) else {}
        if self._reply.framework:
            return bool(data.get("is_partial")) and data.get("reply") == self._reply.id
        return entry.id == self._reply.id and data.get("status") == "failed"

    def _since(self, failed: SessionInfo | None) -> Steps[int]:
        """The revision of the failure, or else of the write that stored the question and the job."""
        last = failed or (yield from answer_to(keys.get(Layout(self._job["queue"]).jobs + self._job["id"])))
        return (last and last.revision) or 0

    def _newer(self, since: int) -> Steps[list[SessionInfo]]:
        prefix = f"{self._holder.name}/"
        logs, _ = yield from answer_to(sessions.newest(prefix, NEWEST_LOGS, None))
        others = (each for each in logs if each.name != self._reply.log.name and not each.name.startswith(f"{prefix}@"))
        return [each for each in others if (each.revision or 0) > since]


def _end_of(log: SessionContents) -> list[int]:
    return [log.epoch, log.next_index]


def _may_be_answer(entry: Entry) -> bool:
    """A reply stores any message with its id."""
    role = entry.data.get("role") if isinstance(entry.data, dict) else None
    return role == "assistant" or (entry.id is not None and role != "user")
