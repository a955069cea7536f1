"""Group commit. Each write depends on the revision that the last one left, so the calls for a thread share a queue.

There is no background task: the call that holds the lock sends what is waiting. If it is cancelled, the next call sends
the rest again, and readers merge duplicates. Each event loop has its own queues, and so have the blocking calls, since
one of those may be blocking a loop.
"""

import asyncio
import threading
from collections.abc import Awaitable, Callable, Hashable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from os import getpid
from typing import Any
from weakref import WeakValueDictionary

from ..._core.steps import Steps, Task
from .appending import Draft
from .entries import CHECKPOINT

LINGER_SECONDS = 0.002
"""How long the writes of a task wait for the checkpoint that normally follows them."""


@dataclass(eq=False)
class Queue:
    lock: Any
    waiting: list["Submission"] = field(default_factory=list)


class Queues:
    """The queues of a saver. One exists while a call is in it."""

    def __init__(self) -> None:
        self.expects_checkpoint = True
        """False while checkpoints wait for the writes instead, as with a DeltaChannel or `max_concurrency=1`."""
        self._queues: WeakValueDictionary[Hashable, Queue] = WeakValueDictionary()

    def get(self, key: Hashable, lock: Callable[[], object]) -> Queue:
        key = getpid(), key
        return self._queues.get(key) or self._queues.setdefault(key, Queue(lock()))


Send = Callable[[Sequence["Submission"]], Steps[Mapping["Submission", Exception]]]
"""Stores a batch, and returns the errors of the submissions that it has rejected."""


@dataclass(eq=False)
class Submission(Task):
    """One call. It returns once its draft is durable."""

    queues: Queues
    key: Hashable
    """Equal for calls that may share a write."""
    draft: Draft
    check: Callable[..., Steps[None]] | None
    send: Send
    overtakes: bool
    """Whether it makes the runs that have read earlier fail."""
    may_linger: bool = False
    _done: threading.Event | asyncio.Event = field(init=False)
    _error: Exception | None = field(default=None, init=False)

    def run(self, execute: Callable[[Steps[None]], None]) -> None:
        done = self._done = threading.Event()
        with self._waiting(self.queues.get(self.key, threading.Lock)) as queue:
            if self._lingers:
                done.wait(LINGER_SECONDS)
                self._note_timeout(queue)
            if not done.is_set():
                with queue.lock:
                    while not done.is_set():
                        execute(self._flush(queue))

    async def arun(self, execute: Callable[[Steps[None]], Awaitable[None]]) -> None:
        done = self._done = asyncio.Event()
        with self._waiting(self.queues.get((asyncio.get_running_loop(), self.key), asyncio.Lock)) as queue:
            if self._lingers:
                with suppress(TimeoutError):
                    async with asyncio.timeout(LINGER_SECONDS):
                        await done.wait()
                self._note_timeout(queue)
            if not done.is_set():
                async with queue.lock:
                    while not done.is_set():
                        await execute(self._flush(queue))

    @property
    def _lingers(self) -> bool:
        return self.may_linger and self.queues.expects_checkpoint

    @property
    def _is_checkpoint(self) -> bool:
        return self.draft.record.kind == CHECKPOINT

    @contextmanager
    def _waiting(self, queue: Queue) -> Iterator[Queue]:
        if self._is_checkpoint and queue.waiting:
            self.queues.expects_checkpoint = True
        queue.waiting.append(self)
        try:
            yield queue
        finally:
            queue.waiting.remove(self)
        if self._error:
            raise self._error

    def _note_timeout(self, queue: Queue) -> None:
        if not (self._done.is_set() or any(each._is_checkpoint for each in queue.waiting[:])):
            self.queues.expects_checkpoint = False

    def _flush(self, queue: Queue) -> Steps[None]:
        """A batch has one checkpoint of each namespace, so that each can be checked against the log as it was."""
        batch = []
        namespaces = set()
        for each in [each for each in queue.waiting[:] if not each._done.is_set()]:
            if each._is_checkpoint:
                if each.draft.record.namespace in namespaces:
                    break
                namespaces.add(each.draft.record.namespace)
            batch.append(each)
        try:
            errors = yield from self.send(batch)
        except Exception as error:
            errors = dict.fromkeys(batch, error)
        for each in batch:
            each._error = errors.get(each)
            each._done.set()
