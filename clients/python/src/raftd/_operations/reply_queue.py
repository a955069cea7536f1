"""What a queue does to the reply of a job."""

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from .. import _replies as replies
from .._cluster import Cluster
from .._errors import Forbidden, InvalidRequest
from .._lease import Lease
from .._pending import Framework
from .log import Log
from .reply_log import ReplyLog
from .steps import Steps


class QueuedReply:
    def __init__(self, cluster: Cluster, queue: str, job: Mapping[str, Any]):
        """`job` is from a response of the queue's routes, and has `id` and `reply`."""
        conversation, framework = job["reply"]["conversation"], Framework() if job["reply"]["framework"] else None
        chat = Log(cluster, replies.pointer_log(conversation) if framework else conversation)
        self._reply = ReplyLog(chat, conversation, job["reply"]["id"], framework)
        self._job = {"queue": queue, "id": job["id"]}

    def reopen(self, lease: Lease) -> Steps[None]:
        """Precedes each attempt at a job that an operator has retried. Its exceptions count as the handler's."""
        yield from self._reply.outcome()

    def retrying(self) -> Steps[None]:
        """Tells the readers that the job will run again."""
        yield from self._reply.outcome()

    def fail(self, public_reason: str) -> Steps[None]:
        """Follows the setting aside of the job."""
        return self._end("failed", public_reason)

    def cancel(self) -> Steps[None]:
        """Follows the cancellation of the job."""
        return self._end("stopped", "its job was cancelled")

    def _end(self, status: replies.ReplyStatus, reason: str) -> Steps[None]:
        """If this step is lost, the readers fail the reply after its timeout."""
        # The token may be for the queue alone, and a damaged record may have an invalid name.
        with suppress(Forbidden, InvalidRequest, UnicodeError):
            yield from self._reply.end(status, reason)
