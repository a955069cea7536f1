"""One log as an adapter uses it: every write carries the TTL and the lease, and none revives a log that is gone."""

from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Any

from ..._base.errors import InvalidRequest, RaftdError, SessionChanged, Unavailable
from ..._core.arguments import UNSET, Unset
from ..._core.claims import Claim
from ..._core.retries import Retries
from ..._core.steps import Steps, fenced
from ..._core.transport_async import AsyncTransport
from ..._http.messages import Call, named, new_key
from ..._kv.transactions import Delete, Put
from ..._logs import writes
from ..._logs.operations import Log
from ..._logs.sessions import Entry
from ..._logs.views import KnownIds, View
from ..._logs.writes import Message, StaleStage, Write, WriteResult, messages_of
from .history import History

Head = tuple[int, int, int]
"""The revision, epoch and next index of a log."""
Checkpoint = Callable[[], None]
"""Called while entries are staged. It raises to abandon the write."""


class Conversation:
    """Remembers what it last saw of the log. Once it has seen the log, a write raises SessionChanged if the log is
    gone, until `load` finds it absent or `delete` is called."""

    def __init__(
        self,
        transport: AsyncTransport,
        name: str,
        ttl: float | None,
        lease: Callable[[], Claim | str | None],
        is_held: bool,
        on_written: Callable[[str], None],
    ):
        self.name = name
        self._transport = transport
        self._log = Log(transport.cluster, name)
        self._history = History(transport, name)
        self._ttl: float | Unset = UNSET if ttl is None else ttl
        self._lease = lease
        self._is_held = is_held
        self._on_written = on_written
        """Called with the name after each successful write, which has restarted the TTL."""
        self._subject = f"write to session {name}"
        self.exists = False
        """Whether the log existed at the last read or write."""
        self._has_vanished = False
        """True from a `load` that has found the log gone until it is seen again or `delete` is called."""
        self._head: Head | None = None
        """The one that was seen last, unless a write may have changed it since."""
        self._known = KnownIds()
        self._unsettled: tuple[bytes, Call[WriteResult]] | None = None
        """The last write with all its entries, and the call that commits it, while its outcome is unknown."""

    async def load(self, last: int | None = None, *, cache_ids: bool = False) -> View | None:
        """`cache_ids` saves `append_new` two requests, and needs all entries. While the conversation is held, a log
        that has vanished raises SessionChanged."""
        if last is None:
            view = await self._history.load()
        else:
            view = await self._transport.run(self._log.view("index,id,data", last))
        if view is None and self.exists and self._is_held:
            raise writes.changed(f"read session {self.name}", None)
        has_vanished = view is None and (self.exists or self._has_vanished)
        self._saw(view)
        self._has_vanished = has_vanished
        if cache_ids:
            self._known = KnownIds().after_read(view)
        return view

    async def check_not_vanished(self) -> None:
        """Raises SessionChanged if the log was seen and is gone."""
        if self.exists and await self._transport.run(self._log.view("index", last=0)) is None:
            raise writes.changed(self._subject, None)

    async def write(
        self,
        *,
        append: Iterable[Any] = (),
        set: Mapping[str, Any] | None = None,
        unset: Sequence[str] = (),
        keys: Sequence[Put | Delete] = (),
        if_revision: int | None = None,
    ) -> WriteResult:
        """Like `AsyncSession.write`, at any size. A retry of the last write, whose outcome is unknown, happens once.

        Without `if_revision`, a held conversation raises SessionChanged if someone else has changed its entries."""
        write = Write(None, messages_of("append", append), set or {}, unset, self._ttl, keys)
        head = self._head if self._is_held and if_revision is None else None
        return await self._transport.run(self._apply(write, head, if_revision))

    async def replace(
        self, entries: Sequence[Any], checkpoint: Checkpoint, start: int = 0, head: Head | None = None
    ) -> None:
        """Replaces the entries from index `start` on, atomically, and keeps the state and the TTL."""
        write = Write(start, messages_of("items", entries), ttl=self._ttl)
        head = head or (self._head if self._is_held else None)
        await self._transport.run(self._apply(write, head, None, checkpoint))

    async def compact(self, entries: Sequence[Any], checkpoint: Checkpoint, basis: Head | None = None) -> None:
        """Replaces all entries, unless the log has changed or vanished since `basis`, or else since it was seen."""
        if self._has_vanished:
            raise writes.changed(self._subject, None)
        self._head = basis or self._head
        await self.replace(entries, checkpoint, head=self._head)

    async def replace_if_unchanged(
        self, seen: View, start: int, entries: Sequence[Any], checkpoint: Checkpoint
    ) -> bool:
        """False, without any change, if entries were added or removed since `seen`."""
        try:
            await self.replace(entries, checkpoint, start, (seen.revision, seen.epoch, seen.next_index))
        except SessionChanged:
            return False
        return True

    async def append_new(
        self, messages: Sequence[Message], complete: Callable[[KnownIds, Write], Awaitable[Write]]
    ) -> None:
        """Like `AsyncSession.append_new`. `complete` adds the state to the write of the new messages. A log that was
        truncated or recreated since it was seen counts as gone."""
        known = self._known
        retries = Retries(self._log.cluster, self._subject)
        while True:
            write = await complete(known, Write(append=known.unknown(messages), ttl=self._ttl))
            try:
                result = await self._transport.run(self._log.write(write, known.revision, self._lease()))
            except SessionChanged:
                await self._transport.execute(retries.pause())
                present = await self._transport.run(self._log.catch_up(known))
                if self._known.epoch not in (0, present.epoch):
                    raise writes.changed(self._subject, present.revision or None) from None
                known = present
            else:
                self._known = known.after_write(write, result)
                self._saw(result)
                return

    async def pop(self, check: Callable[[Entry], None]) -> Entry | None:
        self._head = None
        popped = await self._transport.run(self._log.pop(self._lease(), check))
        if popped is None:
            return None
        self._unsettled = None
        self._saw(popped[1])
        return popped[0]

    async def delete(self) -> bool:
        """Returns whether the log existed. The next write starts a new one."""
        existed = await self._transport.call(writes.delete(self.name, None, attached=True), self._lease())
        self._history.forget()
        self.forget()
        return existed

    def forget(self) -> None:
        """For a log that this adapter has deleted."""
        self._saw(None)
        self._known = KnownIds()
        self._unsettled = None

    def _apply(
        self, write: Write, head: Head | None, revision: int | None, checkpoint: Checkpoint = lambda: None
    ) -> Steps[WriteResult]:
        """Raises SessionChanged unless the log has the entries that it had at `head`, or is at `revision`."""
        if self._unsettled is not None and self._unsettled[0] == write.body:
            with suppress(SessionChanged, StaleStage, InvalidRequest):
                return (yield from self._send(write, self._unsettled[1]))

        def commit(body: bytes) -> Steps[WriteResult]:
            expected = head[0] if head else revision
            retries = Retries(self._log.cluster, self._subject)
            while True:
                call = writes.write(self.name, body, expected, self.exists)
                try:
                    return (yield from self._send(write, named(call, new_key())))
                except SessionChanged:
                    if head is None or (expected := (yield from self._revision_at(*head[1:]))) is None:
                        raise
                yield retries.pause()

        return (yield from self._log.write_with(commit, write, self._lease(), revision, checkpoint))

    def _revision_at(self, epoch: int, next_index: int) -> Steps[int | None]:
        """The log's revision, if it still ends there. A change of the state alone, such as a title, is no conflict."""
        view = yield from self._log.view("index", last=0)
        return view.revision if view and (view.epoch, view.next_index) == (epoch, next_index) else None

    def _saw(self, head: View | WriteResult | None) -> None:
        self.exists = head is not None
        self._has_vanished = False
        self._head = None if head is None else (head.revision, head.epoch, head.next_index)
        if isinstance(head, WriteResult):
            self._on_written(self.name)

    def _send(self, write: Write, call: Call[WriteResult]) -> Steps[WriteResult]:
        is_retry = self._unsettled is not None and call is self._unsettled[1]
        try:
            result = yield from fenced(call, self._lease())
        except BaseException as error:
            is_unknown = not isinstance(error, RaftdError) or error.outcome_unknown
            if is_unknown or (is_retry and isinstance(error, Unavailable)):
                self._unsettled = (write.body, call)
                self._head = None
            elif is_retry:
                self._unsettled = None
            raise
        self._unsettled = None
        self._saw(result)
        return result
