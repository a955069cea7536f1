"""One session log."""

from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from math import inf
from typing import Any, Literal, overload

from .._base import json as _json
from .._base.errors import SessionChanged
from .._core.arguments import UNSET, Unset, check, list_of, names_of, tags_of
from .._core.claims import Claim
from .._core.transport_async import AsyncTransport
from .._kv.transactions import Delete, Put
from .._leases.requests import Terms, this_process
from .._logs import sessions, writes
from .._logs.follower_async import AsyncFollower
from .._logs.following import Following
from .._logs.operations import Log
from .._logs.sessions import Entry, SessionInfo
from .._logs.views import KnownIds, SessionContents
from .._logs.writer_async import AsyncWriter, writing
from .._logs.writes import Message, Write, WriteResult, closure, message_of, messages_of
from .._replies.api_async import AsyncReply
from .._replies.operations import ReplyLog, current_id

ROLES = ("assistant", "developer", "system", "tool", "user")


class AsyncSession:
    """The log of one session. Its entries are steps or messages, and it has a state and an optional TTL."""

    def __init__(self, transport: AsyncTransport, name: str):
        self._transport = transport
        self._known = KnownIds()
        self.name = name

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.name!r})"

    @property
    def _log(self) -> Log:
        return Log(self._transport.cluster, self.name)

    async def info(self) -> SessionInfo | None:
        """Returns the log's index range, state and fork origin, or None if the log does not exist."""
        return await self._transport.call(sessions.info(self.name))

    @overload
    async def append(
        self,
        message: Mapping[str, Any] | Message,
        /,
        *,
        ttl: float | None | Unset = UNSET,
        if_exists: bool = False,
        lease: Claim | str | None = None,
        idempotency_key: str | None = None,
    ) -> int: ...

    @overload
    async def append(
        self,
        code: str,
        output_heap: str,
        *,
        input_heap: str | None = None,
        output_fs: str | None = None,
        meta: Mapping[str, Any] | None = None,
        tags: Mapping[str, str] | None = None,
        expected_head: str | None | Unset = UNSET,
        expected_index: int | None = None,
        lease: Claim | str | None = None,
        idempotency_key: str | None = None,
    ) -> int: ...

    async def append(
        self,
        code: str | Mapping[str, Any] | Message,
        output_heap: str | Unset = UNSET,
        *,
        input_heap: str | None = None,
        output_fs: str | None = None,
        meta: Mapping[str, Any] | None = None,
        tags: Mapping[str, str] | None = None,
        expected_head: str | None | Unset = UNSET,
        expected_index: int | None = None,
        ttl: float | None | Unset = UNSET,
        if_exists: bool = False,
        lease: Claim | str | None = None,
        idempotency_key: str | None = None,
    ) -> int:
        """Appends a step with its code and heaps, or a dict or Message as `append_message` does. Returns the index.

        For a step, `meta` is any JSON object, and `tags` are merged into those of the output heap. Raises Conflict
        unless the entry gets `expected_index` and `expected_head` is the latest output heap (None: the log must be
        empty)."""
        if output_heap is UNSET:
            if not (isinstance(code, (dict, Mapping)) or _json.is_record(code)):
                raise TypeError("append takes a step as code and output_heap: for a message, use append_message")
            if expected_head is not UNSET or (input_heap, output_fs, meta, tags, expected_index) != (None,) * 5:
                raise TypeError("a message takes none of the options of a step: for conditions, use write")
            return await self.append_message(
                code, ttl=ttl, if_exists=if_exists, lease=lease, idempotency_key=idempotency_key
            )
        if ttl is not UNSET or if_exists:
            raise TypeError("a step takes neither ttl nor if_exists: guard it with expected_index or expected_head")
        if code in ROLES:
            advice = f'for a message, use append_message({{"role": "{code}", "content": ...}})'
            raise TypeError(f'append("{code}", ...) would store a step with the code `{code}`: {advice}')
        check(code=code, output_heap=output_heap, input_heap=input_heap, output_fs=output_fs, meta=meta)
        check(expected_head=None if expected_head is UNSET else expected_head, expected_index=expected_index)
        call = sessions.append(
            self.name,
            expected_head,
            code=code,
            output_heap=output_heap,
            input_heap=input_heap,
            output_fs=output_fs,
            meta=None if meta is None else dict(meta),
            tags=None if tags is None else tags_of("tags", tags),
            expected_index=expected_index,
        )
        return await self._transport.call(call, lease, idempotency_key)

    async def append_message(
        self,
        message: Any,
        *,
        id: str | None = None,
        ttl: float | None | Unset = UNSET,
        if_revision: int | None = None,
        if_exists: bool = False,
        lease: Claim | str | None = None,
        idempotency_key: str | None = None,
    ) -> int:
        """Appends one message and returns its index. It is a JSON value, a Pydantic model, a dataclass or a Message.

        `ttl` sets the log's TTL. With `if_exists`, a log that was deleted or has expired raises SessionChanged instead
        of being created again. So does a log that is not at `if_revision`."""
        message = message_of(message)
        entry = message if id is None else Message(message.data, id)
        result = await self.write(
            append=[entry],
            ttl=ttl,
            if_revision=if_revision,
            if_exists=if_exists,
            lease=lease,
            idempotency_key=idempotency_key,
        )
        return result.next_index - 1

    async def write(
        self,
        *,
        append: Iterable[Any] = (),
        truncate: int | None = None,
        set: Mapping[str, Any] | None = None,
        unset: str | Iterable[str] = (),
        ttl: float | None | Unset = UNSET,
        keys: Sequence[Put | Delete] = (),
        close: bool = False,
        if_revision: int | None = None,
        if_exists: bool = False,
        lease: Claim | str | None = None,
        idempotency_key: str | None = None,
    ) -> WriteResult:
        """Atomically drops the entries from index `truncate` onward, appends JSON values or Messages, sets and unsets
        names in the state, writes keys, and closes the log. Creates the log if it does not exist.

        The log expires `ttl` seconds after its last write, even one that changes nothing; None removes the TTL. Raises
        SessionChanged unless the log is at `if_revision` (0: it must not exist), or with `if_exists` if it does not
        exist."""
        # A plain append skips the checks of the defaults.
        if truncate is not None or set is not None or ttl is not UNSET or close is not False:
            check(truncate=truncate, set=set, close=close, session_ttl=None if ttl is UNSET else ttl)
        if if_revision is not None or if_exists is not False:
            writes.check_condition(if_revision, if_exists)
        if type(keys) is not tuple or keys:
            keys = list_of("keys", keys, Put | Delete, "Put or Delete")
        names = names_of("unset", unset) if type(unset) is not tuple or unset else ()
        ending = closure(None) if close else None
        write = Write(truncate, messages_of("append", append), set or {}, names, ttl, keys, close=ending)
        call = writes.write(self.name, write.body, if_revision, if_exists)
        return await self._transport.call(call, lease, idempotency_key)

    async def replace(
        self,
        entries: Iterable[Any],
        *,
        start: int = 0,
        if_revision: int | None = None,
        if_exists: bool = False,
        lease: Claim | str | None = None,
    ) -> WriteResult:
        """Atomically replaces the entries from index `start` onward with any number of JSON values or Messages. Keeps
        the state and the TTL, and takes the conditions of `write`."""
        check(start=start)
        writes.check_condition(if_revision, if_exists)
        write = Write(start, messages_of("entries", entries))
        return await self._transport.run(self._log.write(write, if_revision, lease, if_exists))

    async def append_new(
        self,
        entries: Iterable[Any],
        *,
        ttl: float | None | Unset = UNSET,
        if_exists: bool = False,
        lease: Claim | str | None = None,
    ) -> int:
        """Appends, atomically, the Messages whose id is not in the log and all entries without an id. Returns their
        number. Ids stay unique with any number of concurrent callers. Reuse this object: it caches the ids. With
        `if_exists` it raises SessionChanged instead of creating the log."""
        check(session_ttl=None if ttl is UNSET else ttl, if_exists=if_exists)
        messages = messages_of("entries", entries)
        if not messages:
            return 0
        self._known, count = await self._transport.run(
            self._log.append_new(self._known, messages, ttl, if_exists, lease)
        )
        return count

    async def pop(self, *, if_revision: int | None = None, lease: Claim | str | None = None) -> Entry | None:
        """Removes and returns the newest entry. None if there are no entries. A failover never removes a second one.
        Raises SessionChanged unless the log is at `if_revision`."""
        check(if_revision=if_revision, lease=lease)
        popped = await self._transport.run(self._log.pop(lease, revision=if_revision))
        return None if popped is None else popped[0]

    async def renew(self, *, lease: Claim | str | None = None) -> bool:
        """Restarts the log's TTL, and keeps its revision. Returns whether the log exists."""
        return await self._write_if_exists(Write(), lease)

    @overload
    async def read(self, *, last: int | None = None, empty_if_absent: Literal[True]) -> SessionContents: ...

    @overload
    async def read(self, *, last: int | None = None, empty_if_absent: bool = False) -> SessionContents | None: ...

    async def read(self, *, last: int | None = None, empty_if_absent: bool = False) -> SessionContents | None:
        """Returns all entries or the `last` ones, with the state, as of one revision. If the log does not exist,
        returns None, or with `empty_if_absent` no entries at revision 0."""
        check(last=last)
        if last is not None and last < 0:
            raise ValueError(f"last must be 0 or more, not {last}")
        view = await self._transport.run(self._log.view(None, last, empty_if_absent=empty_if_absent))
        return None if view is None else view.contents()

    def entries(
        self, start_after: int | None = None, *, newest_first: bool = False, contains: str | None = None
    ) -> AsyncIterator[Entry]:
        """Iterates over the entries, oldest first unless `newest_first`. `start_after` is the index to resume after,
        and `contains` selects the entries with this text in their code or data. The match is case-sensitive, and data
        is searched as JSON text, including its names and escapes."""
        check(start_after=start_after, contains=contains)
        return self._transport.items(sessions.entries(self.name, start_after, newest_first, contains))

    async def latest(self) -> Entry | None:
        """Returns the newest entry, or None if there are no entries."""
        return await self._transport.call(sessions.latest(self.name))

    def reply(self, id: str, *, lease_ttl: float = 10.0, wait: float = inf) -> AsyncReply:
        """Returns the reply with this id in this conversation, without a request. Its job waits up to `wait` seconds
        for another job of the same reply, and then raises LeaseHeld. A dead job is replaced after `lease_ttl`."""
        return AsyncReply(self._transport, ReplyLog(self._log, self.name, id, None), lease_ttl, wait)

    async def current_reply(self) -> AsyncReply | None:
        """Returns the reply in progress, for a page that was reloaded. One that has ended is stored first."""
        id = await self._transport.run(current_id(self._log, self.name, None))
        return None if id is None else self.reply(id)

    def follow(self, after: str | int | SessionContents | None = None, *, wait: float = 0.0) -> AsyncFollower:
        """Iterates over the stored entries, then over new ones, and ends only when the log is closed as complete.
        `after` is the `offset` or index of an entry, "now", or a result of `read`. An index cannot detect an earlier
        truncation.

        Raises Stopped or WriterLost after the last entry of an incomplete log, and NotFound, LogReset or LogTrimmed
        if the position does not exist. Waits up to `wait` seconds for the log to appear, and for the successor of each
        lost writer."""
        check(wait=wait)
        if not wait >= 0:
            raise ValueError(f"wait must be 0 or more, not {wait}")
        following = Following(self.name, after, float(wait), self._transport.cluster.longest_wait)
        return AsyncFollower(self._transport, following)

    def writer(
        self,
        *,
        ttl: float | None | Unset = UNSET,
        lease_ttl: float = 10.0,
        take_over: bool = False,
        if_exists: bool = False,
        interval: float = 0.05,
        wait: float = 0.0,
    ) -> AbstractAsyncContextManager[AsyncWriter]:
        """Streams into the log during a `with` block, and closes it at the end. An exception leaves it open, and
        followers get WriterLost. A log that does not exist is created, or with `if_exists` raises SessionChanged.
        Without `ttl`, a new log gets a TTL of one hour, and an existing one keeps its own.

        Holds the lease with the log's name, as `client.lease(name, ttl=lease_ttl, wait=wait)` does. A lost writer's log
        raises LogHasWriter unless you pass `take_over`. Batches start `interval` seconds apart, unless they are full
        or flushed; the first entry after a pause is sent immediately."""
        check(session_ttl=None if ttl is UNSET else ttl, writer_lease_ttl=lease_ttl, take_over=take_over)
        check(if_exists=if_exists, interval=interval, wait=wait)
        if not 0 <= interval < inf:
            raise ValueError(f"interval must be finite and 0 or more, not {interval}")
        terms = Terms(self.name, this_process(), lease_ttl, "", wait)
        return writing(self._transport, terms, ttl, take_over, if_exists, interval)

    async def stop(self, reason: str | None = None, *, lease: Claim | str | None = None) -> bool:
        """Closes the log as stopped: its followers and its writer get Stopped. A closed log stays as it is. Returns
        whether the log exists."""
        return await self._write_if_exists(Write(close=closure(reason, stopped=True)), lease)

    async def close(self, reason: str | None = None, *, lease: Claim | str | None = None) -> bool:
        """Closes the log as complete, which is final. If it is bound to a writer, this is the same as `stop`. Returns
        whether the log exists."""
        return await self._write_if_exists(Write(close=closure(reason)), lease)

    async def _write_if_exists(self, write: Write, lease: Claim | str | None) -> bool:
        try:
            await self._transport.call(writes.write(self.name, write.body, must_exist=True), lease)
        except SessionChanged:
            return False
        return True

    async def fork(
        self,
        to: str,
        *,
        through: int | None = None,
        lease: Claim | str | None = None,
        idempotency_key: str | None = None,
    ) -> "AsyncSession":
        """Copies the log with its current state and TTL, up to and including the index `through` if it is given. Raises
        Conflict if `to` exists."""
        check(to=to, through=through)
        await self._transport.call(sessions.fork(self.name, to, through), lease, idempotency_key)
        return AsyncSession(self._transport, to)

    async def trim(self, before: int, *, lease: Claim | str | None = None, idempotency_key: str | None = None) -> int:
        """Removes the entries with an index below `before`, and returns their number."""
        check(before=before)
        return await self._transport.call(sessions.trim(self.name, before), lease, idempotency_key)

    async def delete(
        self, *, if_revision: int | None = None, lease: Claim | str | None = None, idempotency_key: str | None = None
    ) -> bool:
        """Deletes the log with its replies, and returns whether it existed. Raises SessionChanged unless it is at
        `if_revision`."""
        check(if_revision=if_revision)
        return await self._transport.call(writes.delete(self.name, if_revision, attached=True), lease, idempotency_key)
