"""The steps of a reply that only its job takes."""

from contextlib import suppress
from dataclasses import replace
from typing import Any

from .._base.errors import SessionChanged
from .._core.claims import Lease
from .._core.retries import Retries
from .._core.steps import Steps, Wait
from .._logs import writes
from .._logs.sessions import SessionInfo
from .._logs.writes import Write
from . import layout as replies
from . import pending
from .layout import ReplyInfo
from .operations import ReplyLog
from .pending import DELIVERY, Pending

TURN_SECONDS = 1.0
"""The longest pause of a waiting job, and how long it keeps its worker from a job that is still queued."""


def check_open(reply: ReplyLog) -> Steps[SessionInfo]:
    """Raises ReplyEnded unless a job may begin."""
    info = yield from reply.log.info()
    if info is None or info.closed or not (yield from reply.is_started()):
        outcome = yield from reply.outcome()
        raise replies.ended(reply.log.name, ReplyInfo("gone") if outcome.status == "open" else outcome)
    reply.check_cipher(info.state)
    return info


def await_turn(reply: ReplyLog, is_queued: bool) -> Steps[None]:
    """Waits until the reply is the current one. Raises Postponed if the job before it may need this worker."""
    if not reply.framework or (predecessor := (yield from reply.predecessor())) is None:
        return
    clock = reply.log.cluster.clock
    began_at = clock()
    while (yield from reply.predecessor()):
        waited = clock() - began_at
        info = yield from predecessor.log.info()
        is_open = (yield from predecessor.poll(info)).status == "open"
        if is_open and is_queued and info and replies.is_unattended(info) and waited >= TURN_SECONDS:
            raise replies.Postponed(f"reply {reply.log.name}: it waits for {predecessor.id}. Run the job again.")
        yield Wait(min(0.02 + waited / 10, TURN_SECONDS))
    yield from check_open(reply)


def read_pending(reply: ReplyLog) -> Steps[tuple[list[Pending], dict[str, Any] | None]]:
    """The messages for this job, and their unconfirmed delivery."""
    chat = yield from reply.chat.read()
    messages = pending.messages_of(chat, reply.chat.name, reply.cipher)
    return messages[: len(messages) - pending.waiting_count(chat.state)], chat.state.get(DELIVERY)


def write_if_current(reply: ReplyLog, write: Write, lease: Lease) -> Steps[None]:
    """Writes to the log that holds the pointer. A truncation keeps the questions of a waiting reply. Raises
    SessionChanged if the reply has ended."""
    subject = f"write to session {reply.chat.name}"
    retries = Retries(reply.chat.cluster, subject)
    while replies.pointer_of((chat := (yield from reply.chat.read(last=1))).state) == reply.id:
        with suppress(SessionChanged):
            later = [] if write.truncate is None else (yield from reply.later_questions(chat))
            yield from reply.chat.write(replace(write, append=[*write.append, *later]), chat.revision, lease)
            return
        yield retries.pause()
    raise writes.changed(subject, chat.revision or None)
