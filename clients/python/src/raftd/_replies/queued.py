"""What a queue does to the reply of a job."""

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from .._base.errors import Forbidden, InvalidRequest, ReplyError, SessionChanged
from .._core.claims import Lease
from .._core.cluster import Cluster
from .._core.steps import Steps, fenced
from .._logs import writes
from .._logs.operations import Log
from .._logs.writes import Write
from . import layout as replies
from .failure import Failure
from .layout import RETRYING, ReplyInfo
from .operations import ReplyLog, current_id, has_queued_job
from .pending import Framework

OF_ONE_ATTEMPT = ("leases", "rejected", "starts")
BUSY = "the conversation has another open reply. Retry the job after its end, or cancel it."
OUTDATED = "the conversation was deleted, or may have changed since the reply failed. Cancel the job."


class QueuedReply:
    """If `fail` or `cancel` is lost, the readers fail the reply after its timeout."""

    def __init__(self, cluster: Cluster, queue: str, job: Mapping[str, Any]):
        """`job` is from a response of the queue's routes, and has `id` and `reply`."""
        self._conversation = job["reply"]["conversation"]
        framework = Framework() if job["reply"]["framework"] else None
        chat = Log(cluster, replies.pointer_log(self._conversation) if framework else self._conversation)
        self._reply = ReplyLog(chat, self._conversation, job["reply"]["id"], framework)
        self._job = {"queue": queue, "id": job["id"]}
        self._failure = Failure(self._reply, self._conversation, self._job)

    def reopen(self, lease: Lease) -> Steps[None]:
        """Precedes each attempt at a job that an operator has retried. Raises ReplyEnded if its question needs no
        answer any more, and ReplyError if it must not get one."""
        return self._reply.repeated("update", lambda: self._reopen(lease))

    def retrying(self) -> Steps[None]:
        """Tells the readers that the job will run again."""
        with suppress(Forbidden, InvalidRequest, UnicodeError, SessionChanged):
            if (info := (yield from self._reply.log.info())) and not (info.closed or RETRYING in (info.state or {})):
                yield from self._reply.log.write(Write(set={RETRYING: True}))

    def fail(self, public_reason: str) -> Steps[None]:
        """Follows the setting aside of the job."""
        # The token may be for the queue alone, and a damaged record may have an invalid name.
        with suppress(Forbidden, InvalidRequest, UnicodeError):
            yield from self._reply.repeated("update", lambda: self._fail(public_reason))

    def cancel(self) -> Steps[None]:
        """Follows the cancellation of the job."""
        with suppress(Forbidden, InvalidRequest, UnicodeError):
            yield from self._reply.end("stopped", "its job was cancelled")

    def _fail(self, reason: str) -> Steps[None]:
        reply = self._reply
        # The log is read before the job, since the worker of a retried job changes its revision.
        if (info := (yield from reply.log.info())) is None or (info.state or {}).get("job") != self._job:
            return
        if not info.closed:
            if (yield from has_queued_job(info)):
                return
            ending = writes.closure(replies.close_reason("failed", reason), stopped=True)
            yield from reply.log.write(Write(close=ending), info.revision)
        yield from reply.end("failed", reason, info.revision)
        if replies.outcome_of(info := (yield from reply.log.info())).status == "failed":
            chat = yield from reply.chat.read(last=1)
            if state := (yield from self._failure.state(info, chat)):
                yield from self._failure.record(state, chat)

    def _reopen(self, lease: Lease) -> Steps[None]:
        """A closed log cannot open, so it is replaced. With the same id and state, a framework sees a rerun."""
        reply = self._reply
        current = yield from current_id(reply.chat, self._conversation, reply.framework)
        info = yield from reply.log.info()
        if (outcome := replies.outcome_of(info)).status not in ("open", "failed", "gone"):
            raise replies.ended(reply.log.name, outcome)
        if info and not info.closed and (yield from reply.is_started()):
            # The new revision stops a late `fail` for an earlier attempt.
            yield from reply.log.write(Write(set={RETRYING: lease.token}), info.revision)
            return
        if current == reply.id:
            raise writes.changed(f"reopen reply {reply.log.name}", None)
        failed = info if info and info.closed else None
        chat = yield from reply.chat.read(last=1)
        if (state := (yield from self._failure.state(failed, chat))) is None:
            if info and not failed:
                # An earlier attempt has died before it set the pointer.
                yield from fenced(writes.delete(reply.log.name, info.revision), lease)
            if (yield from self._failure.is_answered(failed)):
                raise replies.ended(reply.log.name, ReplyInfo("superseded"))
            raise ReplyError(BUSY if current else OUTDATED)
        if failed:
            chat = yield from self._failure.record(state, chat)
            yield from fenced(writes.delete(reply.log.name, failed.revision), lease)
        state = {name: state[name] for name in state if name not in OF_ONE_ATTEMPT} | {"job": self._job, RETRYING: True}
        ttl = max(state["log_ttl"], replies.QUEUED_TTL)
        yield from reply.start(Write(self._failure.partial_index(chat)), state, ttl, chat.revision, False)
