# Made of ../_async/reply_log.py by scripts/lib/sync_client.py: edit that.

"""The steps of a reply that any process may take, and repeat after a crash.

Closing the reply's log decides how the reply ends. Settling then copies the result into the conversation, in the write
that removes the pointer, so it happens once. A pointer is set only after its log exists, and removed only after that
log is closed or gone."""

from contextlib import suppress
from dataclasses import replace
from math import inf
from typing import Any

from .. import _leases as leases
from .. import _pending as pending
from .. import _replies as replies
from .. import _session_writes as writes
from .._errors import Forbidden, InvalidRequest, LogClosed, LogHasWriter, SessionChanged
from .._lease import Lease
from .._pending import PENDING_TTL, Framework
from .._replies import POINTER, ReplyInfo, ReplyStatus
from .._session_views import SessionContents
from .._session_writes import Message, Write, closure
from .._sessions import UNSET, SessionInfo, Unset
from .log_handle import LogHandle
from .logs import Retries


class ReplyLog:
    def __init__(self, chat: LogHandle, conversation: str, id: str, framework: Framework | None):
        """`chat` holds the pointer. It is the log named `conversation`, unless a framework owns that."""
        self.chat = chat
        self.id = id
        self.log = LogHandle(chat.transport, replies.log_name(conversation, id))
        self.framework = framework
        self._conversation = conversation
        self._transport = chat.transport

    def start(
        self, question: Write, state: dict[str, Any], ttl: float, if_revision: int | None, if_exists: bool
    ) -> None:
        subject = f"start reply {self.log.name}"
        question = replace(question, set={**question.set, POINTER: self.id})
        retries = Retries(self._transport, subject)
        while True:
            chat = self._head()
            # In this order: while the log is open, only the pointer shows an earlier attempt's success.
            info = self.log.info()
            if replies.pointer_of(chat.state) == self.id or (info and info.closed):
                return
            if if_revision not in (None, chat.revision) or (if_exists and not chat.revision):
                raise writes.changed(subject, chat.revision or None)
            with suppress(SessionChanged):
                if info is None:
                    self.log.write(Write(set=state, ttl=ttl), 0)
                revision = self._supersede(chat)
                if not self.framework:
                    return self.chat.write(question, revision)
                # Superseding may add a pending message, so it takes another round.
                if replies.pointer_of(chat.state) is None:
                    write = question
                    if question.append or chat.entries or state["keep_partial"]:
                        pending_ttl = self._pending_ttl(question.ttl, self.framework, chat)
                        write = replace(question, set={**question.set, PENDING_TTL: pending_ttl})
                    return self.chat.write(pending.starting(write, chat, ttl), revision)
                if_revision = None if if_revision is None else revision
            retries.pause()

    def _pending_ttl(self, given: float | None | Unset, framework: Framework, chat: SessionContents) -> float | None:
        if given is not UNSET:
            return None if given is None else float(given)
        if known := framework.ttl or chat.state.get(PENDING_TTL):
            return float(known)
        # The token may be for the replies alone.
        with suppress(Forbidden):
            if conversation := LogHandle(self._transport, self._conversation).info():
                return conversation.ttl
        return None

    def _supersede(self, chat: SessionContents) -> int:
        """Ends the previous reply. Returns the conversation's revision, if nothing but that has changed it."""
        if (id := replies.pointer_of(chat.state)) is None:
            return chat.revision
        ReplyLog(self.chat, self._conversation, id, self.framework).end("superseded", None)
        after = self._head()
        added = after.next_index - chat.next_index
        has_same_entries = after.epoch == chat.epoch and (added == 0 or [added, id] == [1, _last_id(after)])
        has_same_state = POINTER not in after.state and after.state | {POINTER: id} == chat.state
        return after.revision if has_same_entries and has_same_state else chat.revision

    def end(self, status: ReplyStatus, reason: str | None, revision: int | None = None) -> ReplyInfo:
        """Stops an open reply, if its log is at `revision`, and settles it."""
        if self.is_current():
            self.stop(status, reason, revision)
        return self.settle(self.log.info())

    def stop(
        self, status: ReplyStatus, reason: str | None, revision: int | None = None, lease: Lease | None = None
    ) -> None:
        """Closes the reply's log, unless it is gone or at another revision."""
        ending = closure(replies.close_reason(status, reason), stopped=True)
        with suppress(SessionChanged):
            self.log.write(Write(close=ending), revision, lease)

    def review(self, info: SessionInfo | None, waited: float = 0.0) -> ReplyInfo:
        """Settles a reply that has ended, and fails one that has had no job for too long. `waited` is how long the
        caller has seen it without one."""
        if info and replies.is_unattended(info) and max(waited, replies.idle_seconds(info)) >= replies.timeout_of(info):
            return self.end("failed", replies.OVERDUE, info.revision)
        return self.settle(info)

    def settle(self, info: SessionInfo | None) -> ReplyInfo:
        """Once the log is closed or gone: fences its job, stores the message, and removes the pointer."""
        if info is not None and info.closed is None:
            return replies.outcome_of(info)
        retries = Retries(self._transport, f"finish reply {self.log.name}")
        while replies.pointer_of((chat := self._head()).state) == self.id:
            # Again, since the log may have been created after the caller's read and before the pointer.
            info = self.log.info()
            if info is not None and info.closed is None:
                return replies.outcome_of(info)
            with suppress(SessionChanged):
                return self._store(info, chat)
            retries.pause()
        return replies.outcome_of(self.log.info() if chat.revision else None)

    def is_current(self) -> bool:
        return replies.pointer_of((self._head()).state) == self.id

    def _store(self, info: SessionInfo | None, chat: SessionContents) -> ReplyInfo:
        outcome = replies.outcome_of(info)
        state = (info and info.state) or {}
        if info is not None and outcome.status != "complete":
            self._fence(state.get("leases", []))
        if message := self._message(outcome, bool(state.get("keep_partial")) and "rejected" not in state):
            try:
                self._remove_pointer(chat, [message], info)
                return outcome
            except (InvalidRequest, LogClosed, LogHasWriter) as error:
                if error.outcome_unknown:
                    raise
                # A pointer that stayed would block every later reply.
                rejection = f"the conversation rejected the message ({getattr(error, 'code', type(error).__name__)})"
                self.log.write(Write(set={"rejected": rejection}))
                outcome = replies.outcome_of(self.log.info())
        self._remove_pointer(chat, [], info)
        return outcome

    def _remove_pointer(self, chat: SessionContents, messages: list[Message], info: SessionInfo | None) -> None:
        log_ttl = (info and info.ttl) or 0.0
        write = Write(append=messages, unset=[POINTER])
        self.chat.write(pending.settling(write, chat, log_ttl) if self.framework else write, chat.revision)

    def _message(self, outcome: ReplyInfo, keeps_partial: bool) -> Message | None:
        is_kept = not self.framework if outcome.status == "complete" else keeps_partial
        if not is_kept or (contents := self.log.read()) is None:
            return None
        message = replies.message_of(outcome, contents.entries)
        if self.framework:
            return pending.partial_entry(self.id, message) if message["content"].strip() else None
        return Message(message, self.id)

    def _fence(self, held: list[tuple[str, int]]) -> None:
        writer = self._transport.call(leases.holder(self.log.name, None, 0.0))
        for name, token in held if writer is None else [*held, (writer.lease, writer.token)]:
            self._transport.call(leases.release(name, token, inf))

    def _head(self) -> SessionContents:
        return self.chat.read(last=1, empty_if_absent=True)


def _last_id(chat: SessionContents) -> str | None:
    return chat.entries[-1].id if chat.entries else None
