"""The saver's operations as steps. Reads and deletions have a form for keys and one for logs."""

from __future__ import annotations

import logging
import time
from collections.abc import Collection, Hashable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING, Any

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import ChannelVersions, Checkpoint, CheckpointMetadata, CheckpointTuple
from langgraph.checkpoint.serde.base import SerializerProtocol

from ... import Forbidden, InvalidRequest
from ..._core.access import Access
from ..._core.steps import Steps, answer_to, read_pages
from ..._http.messages import Answer, Call, Page
from ..._logs import sessions
from ..._replies import attachments
from .._common import keys
from .._common.exclusive import COMPLETED, Run, begins_run, note
from .._common.internals import is_nested
from .._common.keys import Address
from .._common.steps import read
from .._legacy_keys import deleting, expiry
from .._legacy_keys.migration import KeysSource
from .._legacy_keys.reading import Reader as KeysReader
from .._legacy_keys.reading import newest_address
from .._legacy_keys.turns import in_deletion_turn
from .._log import expiry as log_expiry
from .._log import rewriting
from .._log.appending import Appender
from .._log.codec import Codec
from .._log.committing import Expiry, contending, new_writer
from .._log.entries import BLOBS
from .._log.fetched import Fetched
from .._log.ownership import ForeignLog, can_read_log, thread_info
from .._log.queues import Queues
from .._log.reading import Reader
from .._log.sizes import Sizes
from .._log.tails import Tail, read_tail
from .background import Background
from .layouts import Layouts
from .writing import Writer

if TYPE_CHECKING:
    from langgraph.checkpoint.base import DeltaChannelHistory

MOST_REMEMBERED = 4096
"""The addresses in each set of a saver."""

_log = logging.getLogger("raftd.langgraph")


@dataclass(eq=False)
class Threads:
    """The settings and caches of a saver. The serializer is an argument, since LangGraph replaces it in copies."""

    access: Access
    layouts: Layouts
    sizes: Sizes
    is_exclusive: bool
    lifetime: float | None
    sweep_interval: float | None
    reads_renew: bool
    _queues: Queues = field(default_factory=Queues)
    _background: Background = field(default_factory=Background)
    _seen: set[Address] = field(default_factory=set)
    """Checkpoints that were stored or read. Task writes for any other one may have arrived before it."""
    _revisited: set[Address] = field(default_factory=set)
    """See `Writer.revisited`."""
    _has_checked_serde: bool = False

    # Read

    def get(self, serde: SerializerProtocol, config: RunnableConfig) -> Steps[CheckpointTuple | None]:
        address = Address.of_config(config)
        renewal = self._expiry if self.reads_renew else None
        is_run = begins_run(config, self.access)

        def on_keys() -> Steps[CheckpointTuple | None]:
            if is_run:
                writer = yield from read(keys.writer_key(address.thread))
                self._begin_run(config, (yield from read_tail(address.thread)), writer.revision if writer else 0)
            if renewal:
                yield from expiry.renew(address.thread, renewal.time)
            if address.checkpoint != keys.HEAD and address != (yield from newest_address(address)):
                _remember(self._revisited, address)
            return (yield from KeysReader(serde).checkpoint(address))

        def on_log(tail: Tail) -> Steps[CheckpointTuple | None]:
            nonlocal renewal
            if is_run:
                self._begin_run(config, tail, tail.writer[1])
            if wanted := renewal:
                # Whoever overtakes the renewal has used the thread too, or deleted it.
                renewal = None
                yield from log_expiry.renew(tail, wanted, self.layouts.tails)
            if address.checkpoint == keys.HEAD and isinstance(tail.content, Fetched):
                tail = replace(tail, content=tail.content.excerpt(address.namespace, Codec(serde)))
            reader = Reader(tail, Codec(serde))
            found = yield from reader.find(address.namespace, address.checkpoint)
            if found and address.checkpoint != keys.HEAD and not (yield from reader.is_newest(found.record)):
                _remember(self._revisited, address)
            return (yield from reader.checkpoint(found)) if found else None

        steps = partial(self.layouts.read, address.thread, on_keys, on_log)
        if saved := (yield from (self._background.read_after(address.thread, steps) if is_run else steps())):
            _remember(self._seen, Address.of_config(saved.config))
        return saved

    def history(
        self, serde: SerializerProtocol, config: RunnableConfig, channels: Sequence[str]
    ) -> Steps[Mapping[str, DeltaChannelHistory]]:
        address = Address.of_config(config)
        return self.layouts.read(
            address.thread,
            lambda: KeysReader(serde).history(address, channels),
            lambda tail: Reader(tail, Codec(serde)).history(address, channels),
        )

    # Write

    def put(
        self,
        serde: SerializerProtocol,
        lease: Hashable,
        config: RunnableConfig,
        checkpoint: Checkpoint,
        metadata: CheckpointMetadata,
        changed: ChannelVersions,
    ) -> Steps[RunnableConfig]:
        writer = self._writer(serde, lease, config)
        self._check_serde(writer.codec)
        stored = yield from self._background.write(writer.place.thread, writer.put(checkpoint, metadata, changed))
        _remember(self._seen, Address.of_config(stored))
        return stored

    def put_writes(
        self,
        serde: SerializerProtocol,
        lease: Hashable,
        config: RunnableConfig,
        writes: Sequence[tuple[str, Any]],
        task: str,
        task_path: str,
    ) -> Steps[None]:
        writer = self._writer(serde, lease, config)
        steps = writer.put_writes(writes, task, task_path, writer.is_graph and writer.place in self._seen)
        yield from self._background.write(writer.place.thread, steps)

    def copy(self, serde: SerializerProtocol, source: str, target: str) -> Steps[None]:
        codec = Codec(serde)

        def from_keys(tail: Tail) -> Steps[Appender]:
            appender = Appender(tail.segment, codec, self.sizes)
            yield from KeysSource(source, codec).add_to(appender)
            return appender

        def from_log(tail: Tail, origin: Tail) -> Steps[Appender]:
            appender = Appender(tail.segment, codec, self.sizes)
            for segment in (yield from Reader(origin, codec).segments()):
                appender.splice(segment, {record for record in segment.records if record.kind != BLOBS})
            return appender

        def into(tail: Tail) -> Steps[None]:
            appender = yield from self.layouts.read(source, partial(from_keys, tail), partial(from_log, tail))
            if appender.entries:
                yield from self.layouts.append(tail, appender, self._expiry, new_writer())

        if source != target:
            yield from self.layouts.write(target, codec, contending(into))

    # Delete

    def delete(self, thread: str) -> Steps[None]:
        """The keys go first, so that a concurrent migration cannot bring them back."""
        yield from in_deletion_turn(thread, self.sizes.part, deleting.delete_thread)
        if (yield from read(keys.marker_key(thread))) or (yield from can_read_log(thread)):
            yield from rewriting.delete_thread(thread, self.sizes.part)
        self.layouts.tails.drop(thread)
        yield from delete_replies(thread)

    def prune(self, serde: SerializerProtocol, thread: str) -> Steps[None]:
        on_keys = partial(in_deletion_turn, thread, self.sizes.part, partial(deleting.prune, serde))
        on_log = contending(partial(rewriting.prune, Codec(serde), self.sizes))
        return self.layouts.remove(thread, Codec(serde), on_keys, on_log)

    def delete_run(self, serde: SerializerProtocol, run: str, thread: str, found: Collection[Address]) -> Steps[None]:
        on_keys = partial(deleting.delete_run, run, thread, found, self.sizes.part)
        rewrite = contending(partial(rewriting.delete_run, run, Codec(serde), self.sizes))

        def on_log(tail: Tail) -> Steps[None]:
            yield from rewrite(tail)
            if any(each.checkpoint != keys.HEAD for each in found):
                # An interrupted deletion has left keys of the run.
                yield from on_keys()

        return self.layouts.remove(thread, Codec(serde), on_keys, on_log)

    def _begin_run(self, config: RunnableConfig, log: Tail, seen: int) -> None:
        """A rejected write would not stop the nodes of a run, so it fails here if the log is foreign."""
        if log.is_foreign:
            raise ForeignLog.of(log.thread)
        if self.is_exclusive:
            note(config, self.access, seen)

    def _writer(self, serde: SerializerProtocol, lease: Hashable, config: RunnableConfig) -> Writer:
        place = Address.of_config(config)
        codec = Codec(serde)
        return Writer(
            place,
            codec,
            self.sizes,
            self.is_exclusive,
            is_graph=config.keys() >= COMPLETED,
            is_nested=is_nested(config),
            run=Run.of(config, self.access) if self.is_exclusive else None,
            revisited=self._revisited,
            expiry=self._expiry,
            lease=lease,
            token=self.access.fingerprint,
            queues=self._queues,
            layouts=self.layouts,
        )

    def _check_serde(self, codec: Codec) -> None:
        if not self._has_checked_serde:
            self._has_checked_serde = True
            if codec.is_random:
                _log.warning(
                    "the serializer gives different bytes for equal values, so each checkpoint stores its changed "
                    "values in full. To encrypt and still store deltas, pass your cipher to EncryptedSerializer itself."
                )

    @property
    def _expiry(self) -> Expiry | None:
        """The cluster expires a log only after automatic sweeps would have."""
        if self.lifetime is None:
            return None
        ttl = None if self.sweep_interval is None else self.lifetime + self.sweep_interval
        return Expiry(time.time() + self.lifetime, ttl)


def _remember(addresses: set[Address], address: Address) -> None:
    if len(addresses) >= MOST_REMEMBERED:
        addresses.clear()
    addresses.add(address)


def delete_replies(thread: str, prefix: str = keys.LOGS_PREFIX) -> Steps[None]:
    """Those of a foreign log with the thread's name are its own."""
    name = prefix + keys.encoded(thread)
    listing = attachments.candidates(name)

    def first_page(answer: Answer) -> Page[tuple[str, bool]]:
        return Page([], None) if answer.status == 404 else listing.read(answer)

    try:
        # A proxy may offer only the routes for keys and heaps.
        call = Call(listing.request, first_page, accepts=lambda answer: answer.status == 404)
        found = dict((yield from read_pages(call, lambda pair: pair)))
    except (Forbidden, InvalidRequest):
        # The token is for keys alone, or the name is too long to have any.
        return
    with suppress(Forbidden):
        if found and (yield from answer_to(sessions.info(name))) and not (yield from thread_info(thread)):
            return
    for deletion in attachments.deletions(name, found):
        yield from read_pages(deletion, lambda _: None)


def sweep(part_size: int, now: float) -> Steps[int]:
    return (yield from expiry.sweep(part_size, now)) + (yield from log_expiry.sweep(part_size, now))
