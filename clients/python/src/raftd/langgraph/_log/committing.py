"""Changes a log with one atomic write, on condition that it is still at the revision that was read."""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, replace
from math import inf
from secrets import randbits, token_hex
from typing import Any, TypeVar

from ... import Delete, Put, RaftdError, SessionChanged
from ..._core.steps import Steps, Wait, answer_to
from ..._logs import writes
from ..._logs.stages import Stage, batched
from ..._logs.writes import Message, StaleStage, Write
from .._common import keys
from .._common.capacity import Full, detect_full
from .._common.steps import LARGEST_TRANSACTION, Change, Overtaken, apply_all
from .appending import Appender
from .ownership import ForeignLog
from .sizes import json_size
from .tails import Tail, read_tail

T = TypeVar("T")

LOGS = b"log"
"""The value of the layout key."""
LONGEST_TTL = 100 * 365 * 86400
ENTRY_OVERHEAD = 256
LOSSES_BEFORE_PAUSE = 3
PAUSE_SECONDS = 2.0
POLL_SECONDS = 0.02


@dataclass(frozen=True)
class Expiry:
    time: float
    """When a sweep may delete the thread, in seconds since 1970."""
    ttl: float | None = None
    """After how many seconds the cluster deletes the log itself. None if only a sweep may."""


def new_writer(run: str = "") -> tuple[str, int]:
    """The `writer` of a write that overtakes all other runs."""
    return run, randbits(48) + 1


def append(tail: Tail, appender: Appender, expiry: Expiry | None, writer: tuple[str, int], **more: int) -> Steps[Tail]:
    """Stores the entries with the keys that belong to them, and sets `more` in the state. Raises ForeignLog."""
    thread = tail.thread
    if tail.is_foreign:
        raise ForeignLog.of(thread)
    write = expiring(tail, expiry)
    state: dict[str, Any] = {**write.set, **more, "writer": [*writer]}
    puts = [Put(key, b"") for each in sorted(appender.runs) for key in keys.log_run_keys(thread, each)]
    if puts and (len(puts) > LARGEST_TRANSACTION // 2 or Change(puts).size > appender.limit / 4):
        yield from apply_all([Change([put]) for put in puts], appender.sizes.part)
        puts = []
    if not (tail.revision and tail.is_marked):
        puts += [Put(keys.marker_key(thread), b""), Put(keys.LAYOUT_KEY, LOGS)]
        if len(keys.log_name(thread)) == keys.LONGEST_NAME:
            state["thread"] = keys.encoded(thread)
    write.set = state
    write.keys = [*write.keys, *puts]
    return (yield from commit(tail if tail.is_marked else replace(tail, is_marked=True), write, appender))


def expiring(tail: Tail, expiry: Expiry | None) -> Write:
    """The write that sets the expiry of a thread, or removes it."""
    if expiry is None:
        if "expires" not in tail.state:
            return Write()
        return Write(unset=["expires"], ttl=None, keys=[Delete(keys.deadline_key(tail.thread))])
    ttl = max(1.0, expiry.ttl) if expiry.ttl and expiry.ttl < LONGEST_TTL else None
    return Write(set={"expires": expiry.time}, ttl=ttl, keys=[Put(keys.deadline_key(tail.thread), repr(expiry.time))])


def commit(tail: Tail, write: Write, appender: Appender | None = None) -> Steps[Tail]:
    """Adds the entries to `write`, which must be new. Those that exceed one write are staged first. Raises Overtaken if
    the log has changed, or if the entries must be made again for a lower limit."""
    name = keys.log_name(tail.thread)
    if "pause" in tail.state:
        write.unset = [*write.unset, "pause"]
    write.append = [Message(entry) for entry in appender.entries] if appender else []
    try:
        if appender and (batches := _staged(write, appender)):
            stage = Stage(name, tail.segment.end if write.truncate is None else write.truncate)
            write.stage = stage.id
            offset = 0
            for batch in batches:
                yield from answer_to(stage.add(offset, list(writes.encoded(batch))))
                offset += len(batch)
        result = yield from answer_to(writes.write(name, write.body, tail.revision))
    except (RaftdError, Full) as error:
        if write.stage:
            with suppress(RaftdError):
                yield stage.discard()
        if isinstance(error, SessionChanged | StaleStage) or (
            appender and appender.sizes.learn(error) < appender.limit
        ):
            raise Overtaken from None
        raise
    state = {name: value for name, value in {**tail.state, **write.set}.items() if name not in write.unset}
    return Tail(appender.segment if appender else tail.content, result.revision, result.epoch, state, tail.is_marked)


def contending(operation: Callable[[Tail], Steps[T]]) -> Callable[[Tail], Steps[T]]:
    """The operation, for repeated attempts. After some it asks other writers to pause, so that a busy one cannot starve
    it. The next successful write ends the pause."""
    attempts = 0
    token = ""

    def attempt(tail: Tail) -> Steps[T]:
        nonlocal attempts, token
        attempts += 1
        if attempts > LOSSES_BEFORE_PAUSE and tail.revision and "pause" not in tail.state:
            token = token_hex(8)
            request = writes.write(keys.log_name(tail.thread), Write(set={"pause": token}).body, must_exist=True)
            with suppress(SessionChanged, Full):
                yield from detect_full(answer_to(request))
            tail = yield from read_tail(tail.thread, tail)
        deadline = time.monotonic() + PAUSE_SECONDS
        while tail.state.get("pause", token) != token and time.monotonic() < deadline:
            yield Wait(POLL_SECONDS)
            tail = yield from read_tail(tail.thread, tail)
        return (yield from operation(tail))

    return attempt


def _staged(write: Write, appender: Appender) -> list[list[Message]]:
    """The batches of a stage. Empty if the entries fit into the write itself."""
    if appender.limit == inf:
        sizes = [len(entry["body"]) + ENTRY_OVERHEAD for entry in appender.entries]
        is_too_large = False
    else:
        sizes = [json_size(entry) for entry in appender.entries]
        is_too_large = sum(sizes) + json_size([write.set, write.unset]) + Change(write.keys).size > appender.limit
    batches = list(batched(zip(write.append, sizes, strict=True), min(appender.sizes.part, appender.limit)))
    return batches if len(batches) > 1 or (sizes and is_too_large) else []
