"""The saver's operations as steps. Each joins its form for keys with its form for logs."""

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

from .. import Forbidden, InvalidRequest, Put, RaftdError
from .. import _attachments as attachments
from .. import _sessions as sessions
from .._access import Access
from .._messages import Answer, Call, Page
from . import _keys as keys
from ._exclusive import COMPLETED, Run, begin, note
from ._keyed import copying, deleting, expiry
from ._keyed.reading import Reader as KeysReader
from ._keyed.reading import ValueCache
from ._keyed.records import Summary
from ._keyed.turns import in_deletion_turn, in_turn
from ._keyed.writing import MOST_RECENT
from ._keyed.writing import Writer as KeysWriter
from ._keys import Address
from ._layouts import Layouts, confirmed
from ._log import expiry as log_expiry
from ._log import rewriting
from ._log.appending import Appender
from ._log.codec import Codec
from ._log.committing import LOGS, Expiry, append, contending
from ._log.entries import BLOBS
from ._log.fetched import Fetched
from ._log.ownership import has_log, thread_info
from ._log.queues import Queues
from ._log.reading import Reader
from ._log.sizes import Sizes
from ._log.tails import Tail, read_tail
from ._log.writing import Writer
from ._migration import KeysSource, migrate
from ._repeated import is_older_on_keys
from ._steps import Change, Steps, answer_to, apply, check_marker, read, read_first, read_pages

if TYPE_CHECKING:
    from langgraph.checkpoint.base import DeltaChannelHistory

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
    _recent: dict[Address, Summary] = field(default_factory=dict)
    _seen: set[Address] = field(default_factory=set)
    """Checkpoints that were stored or read. Task writes for any other one may have arrived before it."""
    _values: ValueCache = field(init=False)
    _has_checked_serde: bool = False

    def __post_init__(self) -> None:
        self._values = ValueCache(self.access)

    # Read

    def get(self, serde: SerializerProtocol, config: RunnableConfig) -> Steps[CheckpointTuple | None]:
        address = Address.of_config(config)
        renewal = self._expiry if self.reads_renew else None

        def on_keys() -> Steps[CheckpointTuple | None]:
            if self.is_exclusive:
                yield from begin(config)
            if renewal:
                yield from expiry.renew(address.thread, renewal.time)
            if (saved := (yield from KeysReader(serde, self._values).checkpoint(address))) is None:
                yield from self.layouts.check_on_keys(address.thread)
            return saved

        def on_log(tail: Tail) -> Steps[CheckpointTuple | None]:
            nonlocal renewal
            if self.is_exclusive:
                note(config, tail.writer[1])
            if wanted := renewal:
                # Whoever overtakes the renewal has used the thread too, or deleted it.
                renewal = None
                yield from log_expiry.renew(tail, wanted, self.layouts.tails)
            if address.checkpoint == keys.HEAD and isinstance(tail.content, Fetched):
                tail = replace(tail, content=tail.content.excerpt(address.namespace, Codec(serde)))
            reader = Reader(tail, Codec(serde))
            found = yield from reader.find(address.namespace, address.checkpoint)
            return (yield from reader.checkpoint(found)) if found else None

        if saved := (yield from self.layouts.run(address.thread, on_keys, on_log)):
            self._note_seen(saved.config)
        return saved

    def history(
        self, serde: SerializerProtocol, config: RunnableConfig, channels: Sequence[str]
    ) -> Steps[Mapping[str, DeltaChannelHistory]]:
        address = Address.of_config(config)
        return self.layouts.run(
            address.thread,
            lambda: confirmed(address.thread, KeysReader(serde).history(address, channels)),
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
        keys_writer, writer = self._writers(serde, lease, config)

        def on_keys() -> Steps[RunnableConfig]:
            address = keys_writer.place.at(checkpoint["id"])
            if not keys_writer.is_graph and (yield from is_older_on_keys(serde, address, checkpoint, metadata)):
                return address.config
            stored = yield from keys_writer.put(checkpoint, metadata, changed)
            if self.layouts.creates_logs:
                self.layouts.policy.warn()
            return stored

        def on_log(tail: Tail) -> Steps[RunnableConfig]:
            self._check_serde(writer.codec)
            return writer.put(checkpoint, metadata, changed, tail)

        return self._note_seen((yield from self.layouts.run(writer.place.thread, on_keys, on_log, trusts_cache=True)))

    def put_writes(
        self,
        serde: SerializerProtocol,
        lease: Hashable,
        config: RunnableConfig,
        writes: Sequence[tuple[str, Any]],
        task: str,
        task_path: str,
    ) -> Steps[None]:
        keys_writer, writer = self._writers(serde, lease, config)
        needs_thread = writer.is_graph and writer.place in self._seen
        on_keys = partial(keys_writer.put_writes, writes, task, task_path, needs_thread)
        on_log = partial(writer.put_writes, writes, task, task_path, needs_thread)
        yield from self.layouts.run(writer.place.thread, on_keys, on_log, trusts_cache=True)

    def copy(self, serde: SerializerProtocol, source: str, target: str) -> Steps[None]:
        """The copy is a log if either thread is one. A target on keys is migrated for that."""
        codec = Codec(serde)
        until = self._expiry

        def between_keys() -> Steps[None]:
            yield from check_marker(target)
            operation = partial(copying.copy_thread, source, until.time if until else None)
            yield from confirmed(source, confirmed(target, in_turn(target, self.sizes.part, operation)))

        def from_keys(tail: Tail) -> Steps[None]:
            appender = Appender(tail.segment, codec, self.sizes)
            yield from confirmed(source, KeysSource(source, codec).add_to(appender))
            if appender.entries:
                yield from append(tail, appender, "", until)

        def from_log(origin: Tail) -> Steps[None]:
            if source == target or not origin.segment.end:
                return
            segments = yield from Reader(origin, codec).segments()
            tail = yield from self.layouts.resolve(target)
            if tail is None and (yield from read_first(keys.checkpoints_prefix(target))):
                yield from migrate(target, codec, self.sizes)
            tail = tail or (yield from read_tail(target))
            appender = Appender(tail.segment, codec, self.sizes)
            for segment in segments:
                appender.splice(segment, {record for record in segment.records if record.kind != BLOBS})
            yield from append(tail, appender, "", until)

        def on_keys() -> Steps[None]:
            yield from self.layouts.check_on_keys(source)
            # A new copy stays on keys like its source, which needs no serializer and shares the heaps.
            if (yield from read(keys.marker_key(target))):
                yield from self.layouts.with_tail(target, contending(from_keys))
            else:
                self.layouts.tails.drop(target)
                yield from between_keys()

        return self.layouts.run(source, on_keys, from_log)

    def enable_logs(self) -> Steps[None]:
        """Raises RaftdError if this client could not use them."""
        self.layouts.policy.reset()
        if obstacle := (yield from self.layouts.policy.obstacle()):
            raise RaftdError(f"cannot migrate LangGraph threads to session logs: {obstacle}. Nothing was changed.")
        if not (layout := (yield from read(keys.LAYOUT_KEY))) or layout.value != LOGS:
            yield from apply(Change([Put(keys.LAYOUT_KEY, LOGS)]))
        self.layouts.policy.reset()

    # Delete

    def delete(self, thread: str) -> Steps[None]:
        """The keys go first, so that a concurrent migration cannot bring them back."""
        yield from in_deletion_turn(thread, self.sizes.part, deleting.delete_thread)
        may_be_unmarked = (yield from self.layouts.expects_logs()) and not (yield from self.layouts.policy.obstacle())
        if may_be_unmarked or (yield from read(keys.marker_key(thread))) or (yield from has_log(thread)):
            yield from rewriting.delete_thread(thread, self.sizes.part)
        self.layouts.tails.drop(thread)
        yield from _delete_replies(thread)

    def prune(self, serde: SerializerProtocol, thread: str) -> Steps[None]:
        yield from self.layouts.run(
            thread,
            lambda: confirmed(thread, in_deletion_turn(thread, self.sizes.part, partial(deleting.prune, serde))),
            contending(partial(rewriting.prune, Codec(serde), self.sizes)),
        )
        self.layouts.tails.drop(thread)

    def delete_run(self, serde: SerializerProtocol, run: str, thread: str, found: Collection[Address]) -> Steps[None]:
        def on_keys() -> Steps[None]:
            yield from check_marker(thread)
            yield from confirmed(thread, deleting.delete_run(run, thread, found, self.sizes.part))

        on_log = contending(partial(rewriting.delete_run, run, Codec(serde), self.sizes))
        yield from self.layouts.run(thread, on_keys, on_log)
        self.layouts.tails.drop(thread)

    def _writers(self, serde: SerializerProtocol, lease: Hashable, config: RunnableConfig) -> tuple[KeysWriter, Writer]:
        place = Address.of_config(config)
        until = self._expiry
        run = Run.of(config) if self.is_exclusive else None
        common = self.is_exclusive, config.keys() >= COMPLETED, run
        with_tail = partial(self.layouts.with_tail, place.thread)
        sender = lease, self.access.fingerprint
        return (
            KeysWriter(
                place, serde, self.sizes.part, *common, until.time if until else None, self._recent, self._values
            ),
            Writer(
                place, Codec(serde), self.sizes, *common, until, sender, self._queues, self.layouts.tails, with_tail
            ),
        )

    def _note_seen(self, config: RunnableConfig) -> RunnableConfig:
        if len(self._seen) >= MOST_RECENT:
            self._seen.clear()
        self._seen.add(Address.of_config(config))
        return config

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


def _delete_replies(thread: str) -> Steps[None]:
    """Those of a foreign log with the thread's name are its own."""
    name = keys.LOGS_PREFIX + keys.encoded(thread)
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
