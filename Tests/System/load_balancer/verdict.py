"""Finds what a listener has lost, unless a kill explains it."""

from collections.abc import Iterator
from math import inf

from .changes import Listener, Stream, Write
from .faults import Fault


def lost_streams(listener: Listener, kills: list[Fault], is_untimed: bool) -> Iterator[Stream]:
    """Only a kill may break a stream, and only one on the killed node. In a timed run, its client notices promptly."""
    for stream in listener.streams:
        causes = [kill for kill in kills if kill.hits(stream.node, stream.requested, stream.ended)]
        if stream.error and not any(is_untimed or kill.overlaps(stream.ended, stream.ended) for kill in causes):
            yield stream


def missed_writes(listener: Listener, writes: list[Write], kills: list[Fault]) -> Iterator[Write]:
    """A listener reads when it is notified, or opens a stream. So it has missed a write if it had not read it before
    the next write of the same resource began, whose notification would hide the loss."""
    ready = next(stream.caught_up for stream in listener.streams if stream.caught_up is not None)
    for write in writes:
        seen = next((s.when for s in listener.sights if s.uri == write.uri and s.number >= write.number), inf)
        deadline = next((w.began for w in writes if w.uri == write.uri and w.number > write.number), inf)
        is_missed = write.began > ready and (seen == inf or seen > deadline)
        if is_missed and not _is_excused(listener, write.began, deadline, kills):
            yield write


def _is_excused(listener: Listener, began: float, ended: float, kills: list[Fault]) -> bool:
    """By a kill in that period that broke its stream. Where the SDK hides which streams break, by any kill in that
    period, or by the one after which the SDK gave up."""
    if (last := _given_up(listener, kills)) and ended >= last.began:
        return True
    return any(
        listener.wire or any(s.node == kill.address and kill.overlaps(s.ended, s.ended) for s in listener.streams)
        for kill in kills
        if kill.overlaps(began, ended)
    )


def _given_up(listener: Listener, kills: list[Fault]) -> Fault | None:
    """The kill after which the SDK opens no further stream. Before 2026-07-28 it gives up when a stream breaks for the
    second time since one ended properly, whenever the first time was."""
    if listener.wire is None or not listener.wire.has_given_up:
        return None
    causes = [
        next((kill for kill in kills if kill.hits(request.node, request.sent, request.ended)), None)
        for request in listener.wire.stream_requests[-2:]
    ]
    return causes[-1] if len(causes) == 2 and all(causes) else None
