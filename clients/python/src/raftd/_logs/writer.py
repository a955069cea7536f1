# Generated from writer_async.py by scripts/lib/sync_client.py: edit that.

"""Streams entries into one session log, in batches."""

from collections.abc import Callable, Generator, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from math import inf
from typing import Any

from .._base.errors import LogClosed, RaftdError
from .._base.tasks import Interrupter, Monitor, let_others_run, running, shielded
from .._core.arguments import Unset, check
from .._core.claims import Lease
from .._core.transport import Transport
from .._leases.holding import holding
from .._leases.requests import Terms
from .backlog import Backlog, Batch
from .binding import Binding
from .writes import Write, closure, encoded, message_of


class Writer:
    """The only writer of a log. It stores entries in the background, in order and exactly once.

    After a batch has failed, every method and leaving the block raise its error, so a log with a gap is never closed:
    Stopped if another caller closed the log, SessionChanged if it was deleted, LeaseLost, or any error of a write."""

    def __init__(self, transport: Transport, binding: Binding, interval: float, idle_interval: float):
        self._transport = transport
        self._binding = binding
        self._interval = interval
        self._idle_interval = idle_interval
        self._clock = transport.cluster.clock
        self._interrupter = Interrupter()
        self._unfinished: object = None
        """The source of the last `write_all`, if that failed."""
        self._monitor = Monitor()
        """Guards the following attributes."""
        self._backlog = Backlog()
        self._next_index = binding.next_index
        self._flush_through = 0
        self._is_closing = False
        self._is_renewal_due = False
        self._failure: Exception | None = None

    @property
    def lease(self) -> Lease:
        """Pass it as `lease=` of other writes that only this writer may make."""
        return self._binding.lease

    @property
    def next_index(self) -> int:
        """The index that the next `write` gets. After a takeover, it is where the previous writer left off."""
        return self._next_index

    def check(self) -> None:
        """Raises the writer's error, if it has one, without a request. An idle writer renews the log, and so detects a
        stop, after each third of `lease_ttl` or of the log's TTL, whichever is shorter."""
        if self._failure is not None:
            raise self._failure
        self.lease.check()

    def write(self, data: Any) -> None:
        """Queues one message, of any type that `append_message` takes. Waits only while 1 MiB is queued."""
        (entry,) = encoded([message_of(data)])
        self._write_entry(entry)

    def _write_entry(self, entry: bytes) -> None:
        let_others_run()
        with self._guard():
            if self._backlog.is_full:
                self._monitor.wait_for(lambda: self._failure or not self._backlog.is_full)
            self._add(entry)
            self._next_index += 1

    def write_all(self, messages: Iterable[Any]) -> None:
        """Writes each message, such as a model's tokens. When the writer fails, for example with Stopped, AsyncClient
        also cancels the wait for the next message. A generator is then closed. After an error that leaves the writer
        usable, such as a message that is not JSON, it stays open for another call."""
        self._write_each(messages, self.write)

    def _write_each(self, messages: Iterable[Any], write: Callable[[Any], None]) -> None:
        if isinstance(messages, Mapping | str):
            raise TypeError(f"write_all takes an iterable of messages, not {type(messages).__name__}: use write")
        self._unfinished = None
        try:
            self.check()
            with self._interrupter.scope():
                for message in messages:
                    write(message)
            self.check()
        except BaseException:
            self._unfinished = messages
            if self._failure is not None or self._is_closing or not self.lease.is_held:
                self._close_source()
            raise

    def flush(self) -> None:
        """Sends what is queued now, and waits until it is durable."""
        with self._guard():
            target = self._flush_through = self._backlog.added
            self._monitor.notify_all()
            self._monitor.wait_for(lambda: self._failure or self._backlog.acknowledged >= target)
            if self._failure is not None:
                raise self._failure

    def truncate(self, start: int = 0) -> None:
        """Drops the entries from index `start` onward. Followers get LogReset."""
        check(start=start)
        if start < 0:
            raise ValueError(f"start must be 0 or more, not {start}")
        with self._guard():
            self._add(Write(truncate=start))
        self.flush()

    def close(self, reason: str | None = None) -> None:
        """Flushes, closes the log as complete and releases the lease. Leaving the block normally also does."""
        change = Write(close=closure(reason))
        with self._guard():
            if not self._is_closing:
                self._add(change)
                self._is_closing = True
        self.flush()

    def _close_source(self) -> None:
        """A failure that arrives between two messages does not pass through the generator."""
        source = self._unfinished
        self._unfinished = None
        if isinstance(source, Generator):
            with shielded():
                source.close()

    def _set(self, state: Mapping[str, Any]) -> None:
        with self._guard():
            self._add(Write(set=state))
        self.flush()

    def _renew_now(self) -> None:
        with self._monitor:
            self._is_renewal_due = True
            self._monitor.notify_all()

    def _guard(self) -> Monitor:
        if self.lease._is_elsewhere:
            raise RuntimeError(f"{self._binding.subject}: a writer works only in the process that opened it")
        return self._monitor

    def _add(self, item: bytes | Write) -> None:
        self.check()
        if self._is_closing:
            raise LogClosed(f"{self._binding.subject}: this writer has closed the log. Write to a new one.")
        self._backlog.add(item)
        if len(self._backlog) == 1 or self._backlog.fills_a_batch:
            self._monitor.notify_all()

    def _fail(self, failure: Exception) -> None:
        with self._monitor:
            self._failure = self._failure or failure
            self._monitor.notify_all()
        self._interrupter.interrupt()

    def _send_all(self) -> None:
        due = -inf
        try:
            while (batch := self._next_batch(due)) is not None:
                if batch.entries:
                    due = self._clock() + self._interval
                    self._transport.run(self._binding.append(batch.entries))
                elif batch.change is not None:
                    self._transport.run(self._binding.change(batch.change))
                else:
                    self._transport.run(self._binding.renew())
                with self._monitor:
                    self._backlog.acknowledge(batch)
                    self._next_index = self._binding.next_index + self._backlog.entry_count
                    self._monitor.notify_all()
        except Exception as error:
            self._fail(error)
        except BaseException:
            self._fail(RuntimeError(f"{self._binding.subject}: the writer's background task was cancelled"))
            raise

    def _next_batch(self, due: float) -> Batch | None:
        """None once the writer has ended."""
        backlog = self._backlog
        with self._monitor:
            self._monitor.wait_for(
                lambda: self._failure or backlog or self._is_closing or self._is_renewal_due, self._idle_interval
            )
            self._is_renewal_due = False
            if backlog and (pause := due - self._clock()) > 0:
                self._monitor.wait_for(
                    lambda: self._failure or backlog.fills_a_batch or self._flush_through > backlog.acknowledged, pause
                )
            return None if self._failure or (self._is_closing and not backlog) else backlog.batch()


@contextmanager
def writing(
    transport: Transport,
    terms: Terms,
    ttl: float | None | Unset,
    take_over: bool,
    if_exists: bool,
    interval: float,
) -> Iterator[Writer]:
    """The log has the name of the lease. Releasing the lease fences a batch that is still in flight."""
    with holding(transport, terms, None) as lease:
        binding = Binding(transport.cluster, terms.lease, lease)
        log_ttl = transport.run(binding.bind(ttl, take_over, if_exists))
        writer = Writer(transport, binding, interval, min(terms.ttl, log_ttl or inf) / 3)
        with running(writer._send_all, binding.subject):
            try:
                yield writer
                writer._close_source()
                writer.close()
            except BaseException as error:
                if lease._is_elsewhere:
                    raise
                try:
                    if isinstance(error, Exception):
                        # RuntimeError: the client is closed.
                        with suppress(RaftdError, RuntimeError):
                            writer.flush()
                finally:
                    writer._fail(RuntimeError(f"{binding.subject}: the writer's `with` block has ended"))
                # After an exception, the program may continue the source with another writer.
                if not isinstance(error, Exception):
                    writer._close_source()
                raise
