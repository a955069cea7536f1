"""The steps of a reply that any process may take, and repeat after a crash.

Closing the reply's log decides how the reply ends. Settling then copies the result into the conversation, in the write
that removes the pointer, so it happens once. A pointer is set only after its log exists, and removed only after that
log is closed or gone. If a reply waits for this one, the same write moves the pointer to it."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from math import inf
from typing import Any, TypeVar

from .._base.errors import (
    Forbidden,
    InvalidRequest,
    LeaseLost,
    LogClosed,
    LogHasWriter,
    RaftdError,
    SessionChanged,
    Unavailable,
)
from .._core.arguments import UNSET
from .._core.claims import Lease, claim_for
from .._core.retries import Retries, repeated
from .._core.steps import Steps, answer_to
from .._kv import keys
from .._leases import requests as leases
from .._logs import writes
from .._logs.operations import Log
from .._logs.sessions import SessionInfo
from .._logs.views import SessionContents, head_of
from .._logs.writes import Inspection, Message, Write, closure
from . import layout as replies
from . import pending
from .ciphers import ENCRYPTED, missing_cipher, seal, unseal, unseal_entries
from .job_keys import Layout, NewJob
from .layout import POINTER, ReplyInfo, ReplyStatus
from .pending import DECISIONS, NEXT, Framework
from .questions import Questions

T = TypeVar("T")

ABANDONED = ReplyInfo("failed", replies.OVERDUE)
"""The end for a reader that may not close the log."""


class ReplyLog:
    def __init__(self, chat: Log, conversation: str, id: str, framework: Framework | None):
        """`chat` holds the pointer. It is the log named `conversation`, unless a framework owns that."""
        self.chat = chat
        self.id = id
        self.log = Log(chat.cluster, replies.log_name(conversation, id))
        self.framework = framework
        self.cipher = framework.cipher if framework else None
        self._conversation = conversation
        self._unattended: tuple[int | None, float] = (None, 0.0)
        """The last revision at which the log had no job, and when it was first seen so."""

    def ask(
        self,
        question: Write,
        state: dict[str, Any],
        log_ttl: float,
        if_revision: int | None,
        if_exists: bool,
        job: NewJob | None,
    ) -> Steps[None]:
        """Starts the reply with a question of the application."""
        if self.framework:
            is_conditional = if_revision is not None or if_exists
            question = yield from self._questions(self.framework).checked(question, self.id, is_conditional)
            state = state | {"asks": True} if question.append else state
        yield from self.start(question, state, log_ttl, if_revision, if_exists, job)

    def start(
        self,
        question: Write,
        state: dict[str, Any],
        ttl: float,
        if_revision: int | None,
        if_exists: bool,
        job: NewJob | None = None,
    ) -> Steps[None]:
        subject = f"start reply {self.log.name}"
        question = replace(question, set={**question.set, POINTER: self.id})
        state = state | {ENCRYPTED: True} if self.cipher else state
        queued = Write()
        if job:
            question, job_state = self._with_job(question, job, ttl)
            ttl = max(ttl, replies.QUEUED_TTL)
            queued = Write(set=job_state, ttl=ttl)
        retries = Retries(self.chat.cluster, subject)
        has_log = False
        # A framework's write depends on what the conversation has. The dry run of a repeated start may be rejected.
        checked = None if self.framework else (yield from self.chat.try_write(question, if_revision, if_exists))
        try:
            while True:
                chat = head_of(checked.info) if checked else (yield from self.chat.read(last=1))
                current = replies.pointer_of(chat.state)
                # In this order: while the log is open, only the pointer shows an earlier attempt's success.
                # If no check can fail any more, the log's creation finds out whether it exists.
                info = None if checked and checked.limit is None else (yield from self.log.info())
                if self.id in (current, pending.waiting_id(chat.state)) or (info and info.closed):
                    return
                if if_revision not in (None, chat.revision) or (if_exists and not chat.revision):
                    raise writes.changed(subject, chat.revision or None)
                must_wait = not replies.is_decided(state) and (yield from self._is_deciding(current))
                write = question
                if self.framework:
                    may_add = state["keep_partial"] or must_wait
                    write = yield from self._questions(self.framework).with_ttl(question, chat, may_add, ttl)
                write = pending.deferred(write, chat) if must_wait else write
                if previous := pending.waiting_id(chat.state) if must_wait else current:
                    yield from self._sibling(previous)._check_successor(write, chat, checked)
                with suppress(SessionChanged):
                    if info is None:
                        yield from self.log.write(Write(set={**state, **queued.set}, ttl=ttl), 0)
                    elif not has_log and not info.writer:
                        counted = replace(queued, set={**queued.set, "starts": _starts(info) + 1})
                        yield from self.log.write(counted, info.revision)
                    has_log = True
                    if must_wait and previous:
                        yield from self._sibling(previous).end("superseded", None)
                    revision: int | None = chat.revision
                    if current and not must_wait:
                        revision = yield from self._sibling(current)._supersede(write, chat, if_revision is not None)
                        if revision is None:
                            return
                    # Superseding may add a pending message, so it takes another round.
                    if must_wait or not (self.framework and current):
                        yield from self.chat.write(write, revision)
                        return
                    if_revision = None if if_revision is None else revision
                checked = None
                yield retries.pause()
        except Exception as error:
            if has_log and not isinstance(error, Unavailable) and not getattr(error, "outcome_unknown", False):
                # RuntimeError: the client is closed.
                with suppress(RaftdError, RuntimeError):
                    yield from self.repeated("withdraw", self._withdraw)
            raise

    def _with_job(self, question: Write, job: NewJob, ttl: float) -> tuple[Write, dict[str, Any]]:
        """Returns the write that also queues the job, and what the reply's state says about it."""
        # The cluster sees it only when the reply ends, where a rejection would block the conversation.
        if not ttl >= 1:
            raise ValueError(f"log_ttl must be at least 1 second, not {ttl}")
        id = job._id or self.log.name
        link = {"conversation": self._conversation, "id": self.id, "framework": self.framework is not None}
        state = {"job": {"queue": job._layout.name, "id": id}, "log_ttl": float(ttl)}
        return replace(question, keys=[*question.keys, *job._writes(id, link)]), state

    def _is_deciding(self, current: str | None) -> Steps[bool]:
        info = (yield from self._sibling(current).log.info()) if self.framework and current else None
        return info is not None and info.closed is None and replies.is_decided(info.state)

    def _check_successor(self, write: Write, chat: SessionContents, checked: Inspection | None) -> Steps[None]:
        """Changes nothing, and raises what the write would after this reply is superseded."""
        limit = (checked or (yield from self.chat.check_write(write))).limit
        if limit is None or (write.truncate is not None and write.truncate <= chat.next_index):
            return
        info = yield from self.log.info()
        if partial := (yield from self._message(ReplyInfo("superseded"), (info and info.state) or {})):
            try:
                yield from self.chat.check_write(Write(append=[partial]))
            except InvalidRequest:
                # One that does not fit is dropped.
                return
            yield from self.chat.check_write(replace(write, truncate=None, append=[partial, *write.append]))

    def _sibling(self, id: str) -> "ReplyLog":
        return ReplyLog(self.chat, self._conversation, id, self.framework)

    def _withdraw(self) -> Steps[None]:
        """Deletes the log after a rejected start, unless another start relies on it."""
        if (info := (yield from self.log.info())) and not (info.closed or (yield from self.is_started())):
            if others := _starts(info) - 1:
                yield from self.log.write(Write(set={"starts": others}), info.revision)
            else:
                yield writes.delete(self.log.name, info.revision)

    def repeated(self, action: str, operation: Callable[[], Steps[T]]) -> Steps[T]:
        """Runs the operation again while it raises SessionChanged."""
        return repeated(operation, Retries(self.chat.cluster, f"{action} reply {self.log.name}").pause)

    def _questions(self, framework: Framework) -> Questions:
        return Questions(self.chat, self._conversation, framework)

    def later_questions(self, chat: SessionContents) -> Steps[list[Message]]:
        """The questions that wait for the end of the current reply."""
        count = pending.waiting_count(chat.state)
        return [Message(each.data) for each in (yield from self.chat.read(last=count)).entries] if count else []

    def _supersede(self, write: Write, chat: SessionContents, is_conditional: bool) -> Steps[int | None]:
        """Ends this reply. Returns None if it has also made its successor's `write`, and otherwise the conversation's
        revision, if nothing but the end has changed it."""
        if is_conditional and (yield from self.chat.read(last=1)).revision != chat.revision:
            return chat.revision
        ending = Write(close=closure(replies.close_reason("superseded", None), stopped=True))
        with suppress(SessionChanged, LeaseLost):
            close = writes.write(self.log.name, ending.body, must_exist=True)
            closed = yield from answer_to(writes.inspected(self.log.name, close, is_dry_run=False))
            if (yield from self._hand_over(closed, write, chat)):
                return None
        yield from self.outcome()
        after = yield from self.chat.read(last=1)
        added = after.next_index - chat.next_index
        has_same_entries = after.epoch == chat.epoch and (added == 0 or [added, self.id] == [1, _last_id(after)])
        has_same_state = POINTER not in after.state and after.state | {POINTER: self.id} == chat.state
        return after.revision if has_same_entries and has_same_state else chat.revision

    def _hand_over(self, closed: Inspection, write: Write, chat: SessionContents) -> Steps[bool]:
        """Settles this reply with its successor's write, which also fences its job. False if it may leave a message."""
        info = None if self.framework else closed.info
        if not (info and info.closed and info.closed.stopped) or (info.state or {}).get("keep_partial"):
            return False
        yield from self._release(info, ends_writer=closed.lease_token is UNSET)
        claim = claim_for(self.log.name, closed.lease_token) if isinstance(closed.lease_token, int) else None
        yield from self.chat.write_and_release(write, chat.revision, claim)
        return True

    def end(self, status: ReplyStatus, reason: str | None, revision: int | None = None) -> Steps[ReplyInfo]:
        """Stops an open reply, if its log is at `revision`, and settles it."""
        state = (yield from self.chat.read(last=1)).state
        if self.id in (replies.pointer_of(state), pending.waiting_id(state)):
            yield from self.stop(status, reason, revision)
        if self.id == pending.waiting_id(state) and (info := (yield from self.log.info())) and info.closed:
            yield from self._release(info)
        return (yield from self.outcome())

    def stop(
        self, status: ReplyStatus, reason: str | None, revision: int | None = None, lease: Lease | None = None
    ) -> Steps[None]:
        """Closes the reply's log, unless it is gone or at another revision."""
        ending = closure(replies.close_reason(status, reason), stopped=True)
        with suppress(SessionChanged):
            yield from self.log.write(Write(close=ending), revision, lease)

    def review(self, info: SessionInfo | None, waited: float = 0.0) -> Steps[ReplyInfo]:
        """Settles a reply that has ended, and fails one that has had no job for too long. `waited` is how long the
        caller has seen it without one."""
        is_idle = info and replies.is_unattended(info)
        is_overdue = info and is_idle and max(waited, replies.idle_seconds(info)) >= replies.timeout_of(info)
        if info and is_overdue and not (yield from has_queued_job(info)):
            if (predecessor := (yield from self.predecessor())) is None:
                return (yield from self.end("failed", replies.OVERDUE, info.revision))
            # The timeout of a waiting reply begins with its turn.
            yield from predecessor.poll((yield from predecessor.log.info()))
        return (yield from self.settle(info))

    def poll(self, info: SessionInfo | None) -> Steps[ReplyInfo]:
        """The review of a reader that waits."""
        now = self.log.cluster.clock()
        if info and replies.is_unattended(info) and self._unattended[0] != info.revision:
            self._unattended = (info.revision, now)
        try:
            return (yield from self.review(info, now - self._unattended[1]))
        except Forbidden:
            # A token that can only read leaves the writes to others.
            return ABANDONED if info and replies.is_unattended(info) else replies.outcome_of(info)

    def settle(self, info: SessionInfo | None) -> Steps[ReplyInfo]:
        """Once the log is closed or gone: fences its job, stores the message, and removes the pointer."""
        if info is not None and info.closed is None:
            return replies.outcome_of(info)
        return (yield from self.repeated("finish", self._settle))

    def _settle(self) -> Steps[ReplyInfo]:
        if replies.pointer_of((chat := (yield from self.chat.read(last=1))).state) == self.id:
            # Again, since the log may have been created after the caller's read and before the pointer.
            info = yield from self.log.info()
            if info is not None and info.closed is None:
                return replies.outcome_of(info)
            return (yield from self._store(info, chat))
        return replies.outcome_of((yield from self.log.info()) if chat.revision else None)

    def outcome(self) -> Steps[ReplyInfo]:
        """Settles the reply if it has ended."""
        return (yield from self.settle((yield from self.log.info())))

    def read(self) -> Steps[ReplyInfo]:
        outcome = yield from self.review((yield from self.log.info()))
        log = yield from self.contents()
        return replace(outcome, text=replies.text_of(log.entries)) if log.revision else ReplyInfo("gone")

    def contents(self) -> Steps[SessionContents]:
        """Of the reply's log, decrypted."""
        log = yield from self.log.read()
        self.check_cipher(log.state)
        return replace(log, entries=unseal_entries(self.cipher, log.entries))

    def check_cipher(self, state: dict[str, Any] | None) -> None:
        if self.cipher is None and ENCRYPTED in (state or {}):
            raise missing_cipher(self.log.name)

    def is_started(self) -> Steps[bool]:
        """Whether it is the current reply, or waits for that."""
        state = (yield from self.chat.read(last=1)).state
        return self.id in (replies.pointer_of(state), pending.waiting_id(state))

    def predecessor(self) -> Steps["ReplyLog | None"]:
        """The reply for which this one waits."""
        info = yield from self.chat.info()
        state = (info and info.state) or {}
        return self._sibling(state[POINTER]) if pending.waiting_id(state) == self.id else None

    def _store(self, info: SessionInfo | None, chat: SessionContents) -> Steps[ReplyInfo]:
        outcome = replies.outcome_of(info)
        state = (info and info.state) or {}
        if info is not None:
            info = yield from self._release(info)
        if message := (yield from self._message(outcome, state)):
            try:
                yield from self._remove_pointer(chat, [message], info)
                return outcome
            except (InvalidRequest, LogClosed, LogHasWriter) as error:
                if error.outcome_unknown:
                    raise
                # A pointer that stayed would block every later reply.
                rejection = f"the conversation rejected the message ({getattr(error, 'code', type(error).__name__)})"
                yield from self.log.write(Write(set={"rejected": rejection}))
                outcome = replies.outcome_of((yield from self.log.info()))
        yield from self._remove_pointer(chat, [], info)
        return outcome

    def _release(self, info: SessionInfo, ends_writer: bool = True) -> Steps[SessionInfo]:
        """Gives a closed log its final TTL, and fences the job of an incomplete reply."""
        state = info.state or {}
        if state.get("log_ttl", info.ttl) != info.ttl:
            yield from self.log.write(Write(ttl=state["log_ttl"]))
            info = replace(info, ttl=state["log_ttl"])
        if replies.outcome_of(info).status != "complete":
            yield from self._fence(state.get("leases", []), ends_writer)
        return info

    def _remove_pointer(self, chat: SessionContents, messages: list[Message], info: SessionInfo | None) -> Steps[None]:
        log_ttl = (info and info.ttl) or 0.0
        write = Write(append=messages, unset=[POINTER])
        if self.framework:
            later = (yield from self.later_questions(chat)) if messages else []
            write = Write(chat.next_index - len(later) if later else None, messages + later, unset=[POINTER, NEXT])
            if (waiting := pending.waiting_id(chat.state)) and (yield from self._sibling(waiting)._restart_timeout()):
                write = replace(write, set={POINTER: waiting}, unset=[NEXT, DECISIONS])
            else:
                may_reopen = replies.outcome_of(info).status == "failed" and "job" in ((info and info.state) or {})
                write = pending.settling(write, chat, log_ttl, may_reopen)
        yield from self.chat.write(write, chat.revision)

    def _restart_timeout(self) -> Steps[bool]:
        """Returns whether the reply is open."""
        if (info := (yield from self.log.info())) and replies.is_unattended(info):
            yield from self.log.write(Write(ttl=info.ttl))
        return info is not None and info.closed is None

    def _message(self, outcome: ReplyInfo, state: dict[str, Any]) -> Steps[Message | None]:
        keeps_partial = state.get("keep_partial") and "rejected" not in state
        is_kept = not self.framework if outcome.status == "complete" else keeps_partial
        if not is_kept or (view := (yield from self.log.view(None))) is None:
            return None
        message = replies.message_of(outcome, view.contents().entries)
        if not self.framework:
            return Message(message, self.id)
        text = message["content"]
        if self.cipher and ENCRYPTED in state:
            # One token is much smaller than one for each piece.
            text = unseal(self.cipher, text)
            message["content"] = seal(self.cipher, text)
        return pending.partial_entry(self.id, message, ENCRYPTED in state) if text.strip() else None

    def _fence(self, held: list[tuple[str, int]], ends_writer: bool) -> Steps[None]:
        writer = (yield from answer_to(leases.holder(self.log.name, None, 0.0))) if ends_writer else None
        for name, token in held if writer is None else [*held, (writer.lease, writer.token)]:
            yield from answer_to(leases.release(name, token, inf))


def current_id(chat: Log, conversation: str, framework: Framework | None) -> Steps[str | None]:
    """The id of the open reply. One that has ended is settled first."""
    while (info := (yield from chat.info())) and (id := replies.pointer_of(info.state)):
        reply = ReplyLog(chat, conversation, id, framework)
        if (yield from reply.review((yield from reply.log.info()))).status == "open":
            return id
    return None


def has_queued_job(log: SessionInfo) -> Steps[bool]:
    """Whether its job is waiting, delayed or running. A token that cannot tell leaves the decision to others."""
    if (job := (log.state or {}).get("job")) is None:
        return False
    layout = Layout(job["queue"])
    try:
        record = yield from answer_to(keys.get(layout.jobs + job["id"]))
        return record is not None and (yield from answer_to(keys.get(layout.failed + job["id"]))) is None
    except Forbidden:
        return True


def _starts(log: SessionInfo) -> int:
    return int((log.state or {}).get("starts", 1))


def _last_id(chat: SessionContents) -> str | None:
    return chat.entries[-1].id if chat.entries else None
