# Made of ../_async/watch.py by scripts/lib/sync_client.py: edit that.

"""Changes as they happen."""

from dataclasses import replace
from typing import Generic, Self, cast

from .. import _batches as batches
from .._attempts import Reply, Send
from .._changes import READINESS, Changes, of_session
from .._deadlines import Deadline
from .._events import E, SessionExtend
from .._messages import Answer
from .._queues import Lane
from .._session_views import page_of
from .streams import Stream
from .transport import Transport


class Watch(Generic[E]):
    """An ordered stream of changes, each delivered once. It fails over to another node when its node fails.

    Without `from_revision`, it starts when its `with` block is entered or its first event is requested. After
    Unavailable, you can continue iterating without losing a change. A forked process continues independently of its
    parent."""

    def __init__(self, transport: Transport, changes: Changes[E], expand: bool = False):
        self._transport = transport
        self._changes = changes
        self._expands = expand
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
        if self._expands and isinstance(batch := events[0], SessionExtend):
            # The batch stays queued until its page is read, so a failure or a cancellation loses nothing.
            expanded = self._expanded(batch)
            events.popleft()
            events.extendleft(reversed(expanded))
        return events.popleft()

    def _expanded(self, batch: SessionExtend) -> list[E]:
        indexes = batches.next_indexes(batch)
        page, has_more = self._transport.call(page_of(batch.session, indexes))
        if page is not None and page.epoch > batch.revision:
            # The log has been truncated or replaced since, so its history decides which entries are the batch's.
            with Watch(self._transport, of_session(batch.session, None, batch.id)) as history:
                for change in history:
                    indexes = batches.surviving(indexes, change)
                    if not indexes or change.revision >= page.epoch:
                        break
        return cast(list[E], batches.expanded(batch, page, has_more, indexes))

    def _receive(self) -> None:
        """Takes what comes next, or finds another node."""
        while not self._stream.is_open:
            self._transport.carry_out(self._transport.cluster.attempts(self._changes.call()), self._open)
        self._changes.take(self._stream.receive())

    def _open(self, step: Send) -> Reply:
        if step.request.lane is not Lane.WATCH:
            return self._transport.send(step)
        deadline = Deadline(step.timeout, step.pauses)
        # A silent node would take too long, and one without a majority would have nothing to tell.
        readiness = self._transport.send(replace(step, request=READINESS))
        if not isinstance(readiness, Answer) or readiness.status != 200:
            return readiness
        return self._stream.open(replace(step, timeout=deadline.remaining()))
