"""One reply of a conversation: its start, its job, its readers and its end."""

from collections.abc import AsyncGenerator, AsyncIterable, AsyncIterator, Iterable, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager, suppress
from functools import partial
from math import inf
from types import MappingProxyType, TracebackType
from typing import Any, ClassVar, Literal, Self

from .._base.errors import LeaseLost, RaftdError, ReplyError, Unavailable
from .._base.tasks_async import CallOrder, let_others_run, running_if_cancellable
from .._core.arguments import UNSET, Unset, check, list_of, names_of
from .._core.claims import Lease
from .._core.transport_async import AsyncTransport
from .._kv.transactions import Delete, Put
from .._leases.requests import Terms, this_process
from .._logs.writer_async import AsyncWriter, writing
from .._logs.writes import Message, Write, messages_of
from .._watch import changes
from .._watch.api_async import AsyncWatch
from . import layout as replies
from . import pieces
from .ciphers import ENCRYPTED, seal_piece
from .events_async import ReplyEvents
from .formats import AISDKFormat, EventSourceFormat
from .job import await_turn, check_open
from .job_keys import NewJob, check_job
from .layout import ReplyInfo
from .operations import ReplyLog

BATCH_INTERVAL_SECONDS = 0.05


class AsyncReply:
    """A streamed reply in a conversation. Any process may `start`, `stop` or read it.

    Its job is a `with` block, which discards a dead worker's text at the start and stores the message at the end. An
    exception fails the reply, except a cancellation, LeaseLost and Unavailable: after those, run the job again. The
    block raises ReplyEnded if the reply has ended before it, or is stopped, superseded or deleted during it.
    AsyncClient then also cancels the block."""

    HEADERS: ClassVar[Mapping[str, str]] = MappingProxyType(
        {"Content-Type": "text/event-stream", "Cache-Control": "no-store, no-transform", "X-Accel-Buffering": "no"}
    )
    """For the response that carries `events`."""
    AI_SDK_HEADERS: ClassVar[Mapping[str, str]] = MappingProxyType({**HEADERS, "x-vercel-ai-ui-message-stream": "v1"})
    """For the response that carries `events(format="ai-sdk")`."""

    def __init__(self, transport: AsyncTransport, log: ReplyLog, lease_ttl: float, wait: float):
        check(writer_lease_ttl=lease_ttl, wait=wait)
        self._transport = transport
        self._log = log
        self._lease_ttl = lease_ttl
        self._wait = wait
        self._job: AbstractAsyncContextManager[None] | None = None
        self._open_writer: AsyncWriter | None = None
        self._fenced: list[tuple[str, int]] = []
        self._runs: list[Any] = []
        """The runs of an agent framework in this job."""
        self._order = CallOrder()
        self._checked_bytes = pieces.UNCHECKED_BYTES
        self.id = log.id
        self.name = log.log.name
        """The name of its log, and of its job's lease."""
        self.message: Any = None
        """Set it in the job to store this instead of `{"role": "assistant", "content": text}`."""

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.name!r})"

    async def start(
        self,
        *,
        append: Iterable[Any] = (),
        truncate: int | None = None,
        set: Mapping[str, Any] | None = None,
        unset: str | Iterable[str] = (),
        ttl: float | None | Unset = UNSET,
        keys: Sequence[Put | Delete] = (),
        job: NewJob | None = None,
        if_revision: int | None = None,
        if_exists: bool = False,
        keep_partial: bool = False,
        timeout: float = 60.0,
        log_ttl: float = 3600.0,
    ) -> None:
        """Supersedes the conversation's open reply. Then one `Session.write` with these arguments stores the question,
        and makes this reply the current one. A repeated call does nothing, until the reply's log expires `log_ttl`
        seconds after its last write.

        A reply that carries out a decision, such as an approval, is not superseded. The question is stored at once, and
        this reply's block begins when that one has ended.

        The same write queues `job`, from `Queue.job`. The reply then waits for as long as that job is queued, and an
        exception in its block leaves it open for the next attempt, except ReplyError.

        With `keep_partial`, a reply that does not complete is stored too, with its `status` and `reason`. If no worker
        has held the reply for `timeout` seconds, the next reader ends it as failed.

        With an adapter, the question and an incomplete text are `pending` until a job passes them to the framework, or
        until `ttl` expires. `truncate`, `set`, `unset` and the conditions are not available there. A question above
        about three quarters of `--max-append-size` raises InvalidRequest, since it may grow when it is stored."""
        check(truncate=truncate, set=set, session_ttl=None if ttl is UNSET else ttl)
        check(if_revision=if_revision, if_exists=if_exists)
        check_job(job)
        state = replies.initial_state(keep_partial, timeout, log_ttl)
        keys = list_of("keys", keys, Put | Delete, "Put or Delete")
        question = Write(truncate, messages_of("append", append), set or {}, names_of("unset", unset), ttl, keys)
        await self._transport.run(self._log.ask(question, state, log_ttl, if_revision, if_exists, job))

    async def stop(self, reason: str | None = None) -> bool:
        """Stops the reply, even if its job is dead or has not begun. Afterwards the job can store nothing, and its
        leases are released. Returns False if the reply has ended in another way."""
        check(reason=reason)
        return (await self._transport.run(self._log.end("stopped", reason))).status == "stopped"

    async def read(self) -> ReplyInfo:
        """Returns the status, and the text that is durable."""
        return await self._transport.run(self._log.read())

    def events(
        self,
        last_event_id: str | None = None,
        *,
        duration: float | None = None,
        format: Literal["event-source", "ai-sdk"] = "event-source",
    ) -> AsyncGenerator[str, None]:
        """Yields the body of a response for `EventSource`: text as `message` events, `activity`, `reset` after a
        takeover, `retrying` with true or false after a failed attempt, and last `end` with the status and reason. Pass
        the request's `Last-Event-ID` to resume.

        The response also ends after `duration` seconds (20), and the browser reconnects. So a server that waits for its
        responses can shut down.

        The format `ai-sdk` is the UI message stream of Vercel's AI SDK. It always begins at the start of the reply, has
        no `duration` by default, and ends with an error if the reply is still open."""
        if format not in ("event-source", "ai-sdk"):
            raise ValueError(f'format must be "event-source" or "ai-sdk", not {format!r}')
        if duration is None:
            duration = inf if format == "ai-sdk" else 20.0
        check(last_event_id=last_event_id, duration=duration)
        if not duration > 0:
            raise ValueError(f"duration must be more than 0, not {duration}")
        if format == "ai-sdk":
            return ReplyEvents(self._transport, self._log, None, duration, AISDKFormat(self.id)).events()
        return ReplyEvents(self._transport, self._log, last_event_id, duration, EventSourceFormat()).events()

    # The job

    async def __aenter__(self) -> Self:
        if self._job is not None:
            raise RuntimeError(f"reply {self.name}: this object is in a `with` block already. Call reply() again.")
        self._job = self._running()
        try:
            await self._job.__aenter__()
        except BaseException:
            self._job = None
            raise
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        assert self._job is not None
        try:
            await self._job.__aexit__(kind, error, traceback)
        finally:
            self._job = None

    @property
    def lease(self) -> Lease:
        """Pass it as `lease=` of the job's other writes. They fail after a stop or a takeover."""
        return self._writer.lease

    async def write(self, data: Any) -> None:
        """Queues a piece of text, or any other JSON value as activity for the readers, who get NaN as null.

        Raises TypeError or ValueError for what is not JSON, such as bytes, and InvalidRequest for a piece above
        the cluster's `--max-append-size`. The job may catch these and continue."""
        writer = self._writer
        if (run := pieces.RUN.get()) and run.writer is writer:
            await run.store(data)
            return
        entry = pieces.entry_of(data, self._log.cipher)
        async with self._order:
            if len(entry) > self._checked_bytes:
                await self._transport.run(self._log.log.check_size(entry))
                self._checked_bytes = len(entry)
        await writer._write_entry(entry)

    async def write_all(self, source: AsyncIterable[Any]) -> None:
        """Writes each item. After a failure, a generator stays open only as long as the job can still write."""
        await self._writer._write_each(source, self.write)

    async def fence(self, lease: Lease) -> None:
        """Makes a stop or a newer reply release this lease too, such as that of `exclusive()`."""
        self._fenced.append((lease.name, lease.token))
        await self._writer._set({"leases": list(self._fenced)})

    @property
    def _writer(self) -> AsyncWriter:
        if self._open_writer is None:
            raise RuntimeError(f"reply {self.name}: only its job can do this. Call it in the reply's `with` block.")
        return self._open_writer

    @asynccontextmanager
    async def _running(self) -> AsyncIterator[None]:
        info = await self._transport.run(check_open(self._log))
        terms = Terms(self.name, this_process(), self._lease_ttl, "", self._wait)
        job = writing(self._transport, terms, info.ttl, take_over=True, if_exists=True, interval=BATCH_INTERVAL_SECONDS)
        has_begun = False
        try:
            async with job as writer, self._generating(writer, info.state or {}):
                has_begun = True
                yield
        except Exception as error:
            outcome = ReplyInfo("open")
            # RuntimeError: the client is closed.
            with suppress(RaftdError, RuntimeError):
                outcome = await self._transport.run(self._log.outcome())
            if outcome.status == "open" or (has_begun and outcome.status == "failed"):
                raise
            raise replies.ended(self.name, outcome) from error
        if (outcome := await self._transport.run(self._log.outcome())).status != "complete":
            raise replies.ended(self.name, outcome)

    @asynccontextmanager
    async def _generating(self, writer: AsyncWriter, state: dict[str, Any]) -> AsyncIterator[None]:
        is_queued = "job" in state
        if writer.next_index:
            await writer.truncate()
        if self._log.cipher and ENCRYPTED not in state:
            await writer._set({ENCRYPTED: True})
        self._open_writer = writer
        self._fenced = []
        self._runs = []
        self._order = CallOrder()
        self.message = None
        try:
            async with running_if_cancellable(partial(self._watch, writer), f"watch reply {self.name}"):
                writer.check()
                async with writer._interrupter.scope():
                    await self._transport.run(await_turn(self._log, is_queued))
                    yield
                    # Other tasks may still be in `write`.
                    async with self._order:
                        await let_others_run()
                    for run in self._runs:
                        await run.before_completion()
            writer.check()
            if self.message is not None:
                await writer.write(Message(seal_piece(self._log.cipher, self.message), replies.MESSAGE_ID))
            await writer.flush()
        except (LeaseLost, Unavailable):
            raise
        except Exception as error:
            with suppress(RaftdError, RuntimeError):
                await writer.flush()
            # The queue retries the job, and fails the reply when it gives up.
            if is_queued and not isinstance(replies.decisive(error), ReplyError):
                raise
            with suppress(RaftdError, RuntimeError):
                await self._transport.run(self._log.stop("failed", replies.public_reason(error), lease=self.lease))
            raise
        finally:
            self._open_writer = None
            await writer._close_source()

    async def _watch(self, writer: AsyncWriter) -> None:
        """Makes an idle writer notice a stop at once. If the watch fails, its next renewal does."""
        since_binding = changes.of_session(self.name, writer._binding.revision + 1, None)
        watch = AsyncWatch(self._transport, since_binding)
        try:
            with suppress(RaftdError, RuntimeError):
                async for _ in watch:
                    writer._renew_now()
        finally:
            await watch.close()
