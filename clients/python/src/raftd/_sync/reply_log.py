# Made of ../_async/reply_log.py by scripts/lib/sync_client.py: edit that.

"""The steps of a reply that any process may take, and repeat after a crash.

Closing the reply's log decides how the reply ends. Settling then copies the result into the conversation, in the write
that removes the pointer, so it happens once. A pointer is set only after its log exists, and removed only after that
log is closed or gone."""

from contextlib import suppress
from dataclasses import replace
from math import inf
from typing import TYPE_CHECKING, Any

from .. import _leases as leases
from .. import _replies as replies
from .. import _session_writes as writes
from .._errors import InvalidRequest, LogClosed, LogHasWriter, SessionChanged
from .._replies import POINTER, ReplyInfo, ReplyStatus
from .._session_views import SessionContents
from .._session_writes import Message, Write, closure
from .._sessions import SessionInfo
from . import staging
from .logs import Retries

if TYPE_CHECKING:
    from .session import Session


class ReplyLog:
    def __init__(self, chat: "Session", conversation: str, id: str):
        """`chat` holds the pointer. It is the log named `conversation`, unless a framework owns that."""
        self.chat = chat
        self.id = id
        self.log = chat._sibling(replies.log_name(conversation, id))
        self.stores_message = chat.name == conversation
        self._conversation = conversation
        self._transport = chat._transport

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
                    self.log.write(set=state, ttl=ttl, if_revision=0)
                revision = self._supersede(chat)
                staging.write(self._transport, self.chat.name, question, None, revision)
                return
            retries.pause()

    def _supersede(self, chat: SessionContents) -> int:
        """Ends the previous reply. Returns the conversation's revision, if nothing but that has changed it."""
        if (id := replies.pointer_of(chat.state)) is None:
            return chat.revision
        ReplyLog(self.chat, self._conversation, id).end("superseded", None)
        after = self._head()
        added = after.next_index - chat.next_index
        has_same_entries = after.epoch == chat.epoch and (added == 0 or [added, id] == [1, _last_id(after)])
        has_same_state = POINTER not in after.state and after.state | {POINTER: id} == chat.state
        return after.revision if has_same_entries and has_same_state else chat.revision

    def end(self, status: ReplyStatus, reason: str | None, revision: int | None = None) -> ReplyInfo:
        """Stops an open reply, if its log is at `revision`, and settles it."""
        if self.is_current():
            body = Write(close=closure(replies.close_reason(status, reason), stopped=True)).body
            with suppress(SessionChanged):
                self._transport.call(writes.write(self.log.name, body, revision, must_exist=True))
        return self.settle(self.log.info())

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
                return self._store(info, chat.revision)
            retries.pause()
        return replies.outcome_of(self.log.info() if chat.revision else None)

    def is_current(self) -> bool:
        return replies.pointer_of((self._head()).state) == self.id

    def _store(self, info: SessionInfo | None, revision: int) -> ReplyInfo:
        outcome = replies.outcome_of(info)
        state = (info and info.state) or {}
        if info is not None and outcome.status != "complete":
            self._fence(state.get("leases", []))
        is_kept = outcome.status == "complete" or (state.get("keep_partial") and "rejected" not in state)
        if self.stores_message and is_kept and (contents := self.log.read()):
            message = Message(replies.message_of(outcome, contents.entries), self.id)
            try:
                self.chat.write(append=[message], unset=POINTER, if_revision=revision)
                return outcome
            except (InvalidRequest, LogClosed, LogHasWriter) as error:
                if error.outcome_unknown:
                    raise
                # A pointer that stayed would block every later reply.
                rejection = f"the conversation rejected the message ({getattr(error, 'code', type(error).__name__)})"
                self.log.write(set={"rejected": rejection}, if_exists=True)
                outcome = replies.outcome_of(self.log.info())
        self.chat.write(unset=POINTER, if_revision=revision)
        return outcome

    def _fence(self, held: list[tuple[str, int]]) -> None:
        writer = self._transport.call(leases.holder(self.log.name, None, 0.0))
        for name, token in held if writer is None else [*held, (writer.lease, writer.token)]:
            self._transport.call(leases.release(name, token, inf))

    def _head(self) -> SessionContents:
        return self.chat.read(last=1, empty_if_absent=True)


def _last_id(chat: SessionContents) -> str | None:
    return chat.entries[-1].id if chat.entries else None
