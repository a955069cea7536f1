"""A feed delivers a staged batch as one SessionAppend for each entry."""

from collections.abc import Callable, Iterator
from itertools import islice
from typing import Any
from uuid import uuid4

import pytest
from raftd import Client, Session, SessionAppend, SessionDelete, SessionTruncate
from testbed.node import Node

COUNT = 2100
BATCH = [f"entry {index}" for index in range(COUNT)]


@pytest.fixture
def client(node: Node) -> Iterator[Client]:
    with Client(node.url) as client:
        yield client


@pytest.fixture
def log(client: Client) -> Session:
    return client.session(uuid4().hex)


def appends(feed: Iterator[Any], count: int) -> list[tuple[int, Any]]:
    return [(event.index, event.entry and event.entry.data) for event in islice(feed, count)]


@pytest.mark.parametrize("batch", [BATCH, [f"{index}" * 700_000 for index in range(10, 18)]], ids=["many", "large"])
def test_each_entry_arrives_once(client: Client, log: Session, batch: list[str]) -> None:
    with client.feed(sessions=log.name) as feed, client.watch(session=log.name) as watch:
        revision = log.replace(batch).revision
        log.append_message("later")
        first = SessionAppend(log.name, 0, next(log.entries()), revision)
        for changes in (feed, watch):
            assert next(changes) == first
            assert appends(changes, len(batch)) == list(enumerate([*batch, "later"]))[1:]


@pytest.mark.parametrize("truncates", [False, True])
def test_a_reader_resumes_after_any_entry(client: Client, log: Session, truncates: bool) -> None:
    if truncates:
        log.append_message("old")
    revision = log.replace(BATCH).revision
    log.append_message("later")
    with client.feed(sessions=log.name, from_revision=revision) as feed:
        events = list(islice(feed, COUNT + 1 + truncates))
    assert isinstance(events[0], SessionTruncate) == truncates
    for count in (1, 2, 1000, 1001, len(events) - 2, len(events) - 1):
        with client.feed(sessions=log.name, after=events[count - 1].id) as feed:
            rest = list(islice(feed, len(events) - count))
        assert (rest, [event.id for event in rest]) == (events[count:], [event.id for event in events[count:]])


@pytest.mark.parametrize(
    ("change", "intact"),
    [
        (lambda log: log.pop(), range(COUNT - 1)),
        (lambda log: log.trim(1500), range(1500, COUNT)),
        (lambda log: log.replace(["other"] * COUNT, start=1200), range(1200)),
        (lambda log: (log.pop(), log.trim(5), log.write(truncate=7, append=["other"])), range(5, 7)),
        (lambda log: (log.trim(5), log.replace(["other"] * COUNT)), range(0)),
        (lambda log: log.delete(), range(0)),
        (lambda log: (log.delete(), log.replace(["other"] * COUNT)), range(0)),
    ],
    ids=["popped", "trimmed", "replaced", "several", "trimmed and replaced", "deleted", "recreated"],
)
def test_only_removed_entries_are_none(
    client: Client, log: Session, change: Callable[[Session], object], intact: range
) -> None:
    revision = log.replace(BATCH).revision
    change(log)
    with client.feed(sessions=log.name, from_revision=revision) as feed:
        assert appends(feed, COUNT) == [(index, BATCH[index] if index in intact else None) for index in range(COUNT)]


def test_a_broken_stream_resumes_within_a_batch(client: Client, log: Session, monkeypatch: pytest.MonkeyPatch) -> None:
    revision = log.replace(BATCH).revision
    with client.feed(sessions=log.name, from_revision=revision) as feed:
        receive = feed._stream.receive

        def receive_a_part() -> bytes:
            received = b""
            while len(received) < 50_000 and b'"index":%d' % (COUNT - 1) not in received:
                received += receive()
            feed._stream.close()
            return received[:50_000]

        monkeypatch.setattr(feed._stream, "receive", receive_a_part)
        assert appends(feed, COUNT) == list(enumerate(BATCH))
        monkeypatch.undo()
        log.delete()
        assert isinstance(next(feed), SessionDelete)
