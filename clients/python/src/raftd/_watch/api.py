# Generated from api_async.py by scripts/lib/sync_client.py: edit that.

"""Changes as they happen."""

from dataclasses import replace
from typing import Generic, Self

from .._core.addresses import READINESS
from .._core.steps import Send, Step
from .._core.streams import Stream
from .._core.transport import Transport
from .._http.deadlines import Deadline
from .._http.lanes import Lane
from .._http.messages import Answer
from .changes import Changes
from .events import E


class Watch(Generic[E]):
    """An ordered stream of changes, each delivered once. It fails over to another node when its node fails.

    Without `from_revision`, it starts when its `with` block is entered or its first event is requested. After
    Unavailable, you can continue iterating without losing a change. A forked process continues independently of its
    parent."""

    def __init__(self, transport: Transport, changes: Changes[E]):
        self._transport = transport
        self._changes = changes
        self._stream = Stream(transport)

    def __enter__(self) -> Self:
        while not self._changes.has_begun:
            self._receive()
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes the watch. Leaving a `with` block also does."""
        self._stream.close()

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> E:
        events = self._changes.events
        while not events:
            self._receive()
        return events.popleft()

    def _receive(self) -> None:
        """Takes what comes next, or finds another node."""
        while not self._stream.is_open:
            self._transport.run(self._transport.cluster.attempts(self._changes.call()), self._open)
        self._changes.take(self._stream.receive())

    def _open(self, step: Step) -> object:
        if not isinstance(step, Send) or step.request.lane is not Lane.WATCH:
            return self._transport.execute(step)
        deadline = Deadline(step.timeout, step.pauses)
        # A silent node would take too long, and one without a majority would have nothing to tell.
        readiness = self._transport.send(replace(step, request=READINESS))
        if not isinstance(readiness, Answer) or readiness.status != 200:
            return readiness
        return self._stream.open(replace(step, timeout=deadline.remaining()))
