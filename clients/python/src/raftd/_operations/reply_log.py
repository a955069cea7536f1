"""The steps of a reply that any process may take, and repeat after a crash.

Closing the reply's log decides how the reply ends. Settling then copies the result into the conversation, in the write
that removes the pointer, so it happens once. A pointer is set only after its log exists, and removed only after that
log is closed or gone."""

from contextlib import suppress
from dataclasses import replace
from math import inf
from typing import Any

from .. import _keys as keys
from .. import _leases as leases
from .. import _pending as pending
from .. import _pieces as pieces
from .. import _replies as replies
from .. import _session_writes as writes
from .._errors import Forbidden, InvalidRequest, LogClosed, LogHasWriter, RaftdError, SessionChanged, Unavailable
from .._jobs.layout import Layout, NewJob, ReplyLink
from .._lease import Lease
from .._pending import PENDING_TTL, Framework
from .._replies import POINTER, ReplyInfo, ReplyStatus
from .._session_views import SessionContents
from .._session_writes import Message, Write, closure
from .._sessions import UNSET, SessionInfo, Unset
from .log import Log, size_of
from .steps import Retries, Steps, answer_to

ABANDONED = ReplyInfo("failed", replies.OVERDUE)
"""The end for a reader that may not close the log."""


class ReplyLog:
    def __init__(self, chat: Log, conversation: str, id: str, framework: Framework | None):
        """`chat` holds the pointer. It is the log named `conversation`, unless a framework owns that."""
        self.chat = chat
        self.id = id
        self.log = Log(chat.cluster, replies.log_name(conversation, id))
        self.framework = framework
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
        if framework := self.framework:
            if question.truncate is not None or question.set or question.unset or if_revision is not None or if_exists:
                raise ValueError(
                    f"reply {self.log.name}: the framework writes the conversation, so start() cannot edit or check "
                    "it. Omit truncate, set, unset, if_revision and if_exists."
                )
            if question.ttl is not UNSET and question.ttl is not None and not question.ttl >= 1:
                raise ValueError(f"ttl must be at least 1 second, or None, not {question.ttl}")
            question.append = [framework.entry(self.id, each) for each in question.append]
            state = state | {"asks": True} if question.append else state
            size = max(map(pending.stored_size, writes.encoded(question.append)), default=0)
            if size > pieces.UNCHECKED_BYTES:
                yield from self.chat.check_size(pieces.entry_of(" " * size))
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
        queued = Write()
        if job:
            # The cluster sees it only when the reply ends, where a rejection would block the conversation.
            if not ttl >= 1:
                raise ValueError(f"log_ttl must be at least 1 second, not {ttl}")
            id = job._id or self.log.name
            link = ReplyLink(self._conversation, self.id, self.framework is not None)
            question = replace(question, keys=[*question.keys, *job._writes(id, link)])
            job_state = {"job": {"queue": job._layout.name, "id": id}, "log_ttl": float(ttl)}
            ttl = max(ttl, replies.QUEUED_TTL)
            queued = Write(set=job_state, ttl=ttl)
        retries = Retries(self.chat.cluster, subject)
        has_log = False
        try:
            while True:
                chat = yield from self.chat.read(last=1)
                current = replies.pointer_of(chat.state)
                # In this order: while the log is open, only the pointer shows an earlier attempt's success.
                info = yield from self.log.info()
                if current == self.id or (info and info.closed):
                    return
                if if_revision not in (None, chat.revision) or (if_exists and not chat.revision):
                    raise writes.changed(subject, chat.revision or None)
                write = yield from self._with_ttl(question, chat, state["keep_partial"], ttl)
                if current:
                    yield from self._sibling(current)._check_successor(write, chat)
                with suppress(SessionChanged):
                    if info is None:
                        yield from self.log.write(Write(set={**state, **queued.set}, ttl=ttl), 0)
                    elif not has_log and not info.writer:
                        counted = replace(queued, set={**queued.set, "starts": _starts(info) + 1})
                        yield from self.log.write(counted, info.revision)
                    has_log = True
                    revision = yield from self._supersede(chat, is_conditional=if_revision is not None)
                    # Superseding may add a pending message, so it takes another round.
                    if not (self.framework and current):
                        yield from self.chat.write(write, revision)
                        return
                    if_revision = None if if_revision is None else revision
                yield retries.pause()
        except Exception as error:
            if has_log and not isinstance(error, Unavailable) and not getattr(error, "outcome_unknown", False):
                # RuntimeError: the client is closed.
                with suppress(RaftdError, RuntimeError):
                    yield from self._withdraw()
            raise

    def _check_successor(self, write: Write, chat: SessionContents) -> Steps[None]:
        """Changes nothing, and raises what the write would after this reply is superseded."""
        yield from self.chat.check_write(write)
        growth = yield from self.chat.growth(write, chat)
        if write.truncate is None or write.truncate > chat.next_index:
            info = yield from self.log.info()
            keeps_partial = bool(info and (info.state or {}).get("keep_partial"))
            if partial := (yield from self._message(ReplyInfo("superseded"), keeps_partial)):
                # One that does not fit is dropped.
                with suppress(InvalidRequest):
                    yield from self.chat.check_capacity(size := size_of([partial]))
                    growth += size
        yield from self.chat.check_capacity(growth)

    def _sibling(self, id: str) -> "ReplyLog":
        return ReplyLog(self.chat, self._conversation, id, self.framework)

    def _withdraw(self) -> Steps[None]:
        """Deletes the log after a rejected start, unless another start relies on it."""
        retries = Retries(self.chat.cluster, f"withdraw reply {self.log.name}")
        while (info := (yield from self.log.info())) and not (info.closed or (yield from self.is_current())):
            with suppress(SessionChanged):
                if others := _starts(info) - 1:
                    yield from self.log.write(Write(set={"starts": others}), info.revision)
                else:
                    yield writes.delete(self.log.name, info.revision)
                return
            yield retries.pause()

    def _with_ttl(self, question: Write, chat: SessionContents, keeps_partial: bool, ttl: float) -> Steps[Write]:
        if not self.framework:
            return question
        if question.append or chat.entries or keeps_partial:
            pending_ttl = yield from self._pending_ttl(question.ttl, self.framework, chat)
            question = replace(question, set={**question.set, PENDING_TTL: pending_ttl})
        return pending.starting(question, chat, ttl)

    def _pending_ttl(
        self, given: float | None | Unset, framework: Framework, chat: SessionContents
    ) -> Steps[float | None]:
        if given is not UNSET:
            return None if given is None else float(given)
        if known := framework.ttl or chat.state.get(PENDING_TTL):
            return float(known)
        # The token may be for the replies alone.
        with suppress(Forbidden):
            if conversation := (yield from Log(self.chat.cluster, self._conversation).info()):
                return conversation.ttl
        return None

    def write_if_current(self, write: Write, lease: Lease) -> Steps[None]:
        """Writes to the log that holds the pointer. Raises SessionChanged if the reply has ended."""
        subject = f"write to session {self.chat.name}"
        retries = Retries(self.chat.cluster, subject)
        while replies.pointer_of((chat := (yield from self.chat.read(last=1))).state) == self.id:
            with suppress(SessionChanged):
                yield from self.chat.write(write, chat.revision, lease)
                return
            yield retries.pause()
        raise writes.changed(subject, chat.revision or None)

    def _supersede(self, chat: SessionContents, is_conditional: bool) -> Steps[int]:
        """Ends the previous reply. Returns the conversation's revision, if nothing but that has changed it."""
        if (id := replies.pointer_of(chat.state)) is None:
            return chat.revision
        before = yield from self.chat.read(last=1)
        if is_conditional and before.revision != chat.revision:
            return chat.revision
        previous = self._sibling(id)
        if replies.pointer_of(before.state) == id:
            yield from previous.stop("superseded", None)
        yield from previous.outcome()
        after = yield from self.chat.read(last=1)
        added = after.next_index - chat.next_index
        has_same_entries = after.epoch == chat.epoch and (added == 0 or [added, id] == [1, _last_id(after)])
        has_same_state = POINTER not in after.state and after.state | {POINTER: id} == chat.state
        return after.revision if has_same_entries and has_same_state else chat.revision

    def end(self, status: ReplyStatus, reason: str | None, revision: int | None = None) -> Steps[ReplyInfo]:
        """Stops an open reply, if its log is at `revision`, and settles it."""
        if (yield from self.is_current()):
            yield from self.stop(status, reason, revision)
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
        if info and is_overdue and not (yield from _has_queued_job(info)):
            return (yield from self.end("failed", replies.OVERDUE, info.revision))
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
        retries = Retries(self.chat.cluster, f"finish reply {self.log.name}")
        while replies.pointer_of((chat := (yield from self.chat.read(last=1))).state) == self.id:
            # Again, since the log may have been created after the caller's read and before the pointer.
            info = yield from self.log.info()
            if info is not None and info.closed is None:
                return replies.outcome_of(info)
            with suppress(SessionChanged):
                return (yield from self._store(info, chat))
            yield retries.pause()
        return replies.outcome_of((yield from self.log.info()) if chat.revision else None)

    def outcome(self) -> Steps[ReplyInfo]:
        """Settles the reply if it has ended."""
        return (yield from self.settle((yield from self.log.info())))

    def read(self) -> Steps[ReplyInfo]:
        outcome = yield from self.review((yield from self.log.info()))
        view = yield from self.log.view(None)
        return ReplyInfo("gone") if view is None else replace(outcome, text=replies.text_of(view.contents().entries))

    def check_open(self) -> Steps[SessionInfo]:
        """Raises ReplyEnded unless a job may begin."""
        info = yield from self.log.info()
        if info is None or info.closed or not (yield from self.is_current()):
            outcome = yield from self.outcome()
            raise replies.ended(self.log.name, ReplyInfo("gone") if outcome.status == "open" else outcome)
        return info

    def is_current(self) -> Steps[bool]:
        return replies.pointer_of((yield from self.chat.read(last=1)).state) == self.id

    def _store(self, info: SessionInfo | None, chat: SessionContents) -> Steps[ReplyInfo]:
        outcome = replies.outcome_of(info)
        state = (info and info.state) or {}
        if info is not None and state.get("log_ttl", info.ttl) != info.ttl:
            yield from self.log.write(Write(ttl=state["log_ttl"]))
            info = replace(info, ttl=state["log_ttl"])
        if info is not None and outcome.status != "complete":
            yield from self._fence(state.get("leases", []))
        if message := (yield from self._message(outcome, bool(state.get("keep_partial")) and "rejected" not in state)):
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

    def _remove_pointer(self, chat: SessionContents, messages: list[Message], info: SessionInfo | None) -> Steps[None]:
        log_ttl = (info and info.ttl) or 0.0
        write = Write(append=messages, unset=[POINTER])
        yield from self.chat.write(pending.settling(write, chat, log_ttl) if self.framework else write, chat.revision)

    def _message(self, outcome: ReplyInfo, keeps_partial: bool) -> Steps[Message | None]:
        is_kept = not self.framework if outcome.status == "complete" else keeps_partial
        if not is_kept or (view := (yield from self.log.view(None))) is None:
            return None
        message = replies.message_of(outcome, view.contents().entries)
        if self.framework:
            return pending.partial_entry(self.id, message) if message["content"].strip() else None
        return Message(message, self.id)

    def _fence(self, held: list[tuple[str, int]]) -> Steps[None]:
        writer = yield from answer_to(leases.holder(self.log.name, None, 0.0))
        for name, token in held if writer is None else [*held, (writer.lease, writer.token)]:
            yield from answer_to(leases.release(name, token, inf))


def current_id(chat: Log, conversation: str, framework: Framework | None) -> Steps[str | None]:
    """The id of the open reply. One that has ended is settled first."""
    while (info := (yield from chat.info())) and (id := replies.pointer_of(info.state)):
        reply = ReplyLog(chat, conversation, id, framework)
        if (yield from reply.review((yield from reply.log.info()))).status == "open":
            return id
    return None


def _has_queued_job(log: SessionInfo) -> Steps[bool]:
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
