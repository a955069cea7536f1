"""Session logs with messages, state and a TTL."""

import asyncio
import json
from collections import namedtuple
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from itertools import islice
from math import isnan
from typing import Any, NamedTuple

import pytest
from raftd import (
    AsyncClient,
    Client,
    Delete,
    InvalidRequest,
    LeaseLost,
    Message,
    Put,
    Session,
    SessionAppend,
    SessionChanged,
    SessionDelete,
    SessionTruncate,
    SessionUpdate,
)
from servers import Request, Response, forward, serving
from testbed.node import Node
from testbed.proxy import HTTPProxy
from transcripts import hard_values


@pytest.fixture
def session(client: Client, request: pytest.FixtureRequest) -> Session:
    return client.session(f"messages/{request.node.name}")


def data(session: Session, last: int | None = None) -> list[Any] | None:
    contents = session.read(last=last)
    return None if contents is None else [entry.data for entry in contents.entries]


def test_messages_and_steps_share_a_log(session: Session) -> None:
    assert session.append({"role": "user", "content": "hi"}) == 0
    assert session.append(code="x = 1", output_heap="heap") == 1
    assert session.append(Message("text", id="m-2")) == 2
    assert [(entry.id, entry.data, entry.code) for entry in session.entries()] == [
        (None, {"role": "user", "content": "hi"}, ""),
        (None, None, "x = 1"),
        ("m-2", "text", ""),
    ]
    assert (contents := session.read()) and contents.entries == list(session.entries())


def test_one_write_does_everything(client: Client, session: Session) -> None:
    assert session.read() is None
    first = session.write(append=[0, 1, 2], set={"a": 1, "b": 2}, keys=[Put("messages/old", "x")], if_revision=0)
    assert (first.created, first.next_index, first.epoch) == (True, 3, first.revision)
    keys: list[Put | Delete] = [Delete("messages/old"), Put("messages/new", b"\xff")]
    second = session.write(truncate=1, append=[3], set={"c": None}, unset="a", ttl=600, keys=keys, if_exists=True)
    assert not second.created and second.epoch == second.revision > first.revision
    assert (data(session), data(session, 1), data(session, 0), data(session, 9)) == ([0, 3], [3], [], [0, 3])
    assert (contents := session.read(last=0)) and (info := session.info())
    assert contents.state == info.state == {"b": 2, "c": None}
    assert (contents.revision, info.revision, info.changed_at) == (second.revision, second.revision, second.changed_at)
    assert info.ttl == 600 and info.expires_in
    assert [(found.key, found.value) for found in client.list("messages/")] == [("messages/new", b"\xff")]
    assert session.renew() and session.write(if_revision=second.revision) == second
    session.write(ttl=None)
    assert (info := session.info()) and info.ttl is None


def test_a_failed_condition_changes_nothing(client: Client, session: Session) -> None:
    assert not session.renew()
    with pytest.raises(SessionChanged, match="does not exist") as caught:
        session.write(append=[0], if_exists=True)
    assert caught.value.revision is None
    old = session.write(append=[1]).revision
    new = session.write(append=[2]).revision
    for revision in (0, old):
        with pytest.raises(SessionChanged) as caught:
            session.write(append=[3], keys=[Put("unwritten", "x")], if_revision=revision)
        assert caught.value.revision == new
    with pytest.raises(SessionChanged):
        session.delete(if_revision=old)
    with client.lease(session.name) as lease:
        claim = lease.claim
    for call in (session.pop, session.renew, lambda lease: session.append_new([4], lease=lease)):
        with pytest.raises(LeaseLost):
            call(lease=claim)
    assert data(session) == [1, 2] and client.get("unwritten") is None
    assert session.delete(if_revision=new)


def test_hard_values_come_back_equal(session: Session) -> None:
    for name, value in hard_values().items():
        session.write(truncate=0, append=[value])
        is_equal = data(session) == [value]
        assert is_equal, name
    session.write(truncate=0, append=[float("nan"), *[[0] * 150_000] * 7])
    assert (found := data(session)) and isnan(found[0]) and len(found) == 8


def test_what_another_client_wrote_is_readable(node: Node, session: Session) -> None:
    body = '{"append": [{"data_text": "not JSON"}, {"data": 1' + "0" * 5000 + "}]}"
    request = Request("POST", f"/v1/sessions/{session.name}".replace("s/test", "s%2Ftest"), {}, body.encode(), 0)
    request.headers["Content-Type"] = "application/json"
    assert forward(request, node.url).status == 200
    assert data(session) == ["not JSON", 10**5000]


@pytest.mark.parametrize(
    ("members", "limit"),
    [
        ({"append": [0] * 1001}, "1,?000"),
        ({"append": ["x" * 5_000_000] * 2}, "max-append-size"),
        ({"append": ["x" * 30_000_000]}, "max-append-size"),
        ({"append": [Message(0, "i" * 513)]}, "512"),
        ({"set": {"a": "x" * 1_100_000}}, "1 MiB|1,?048,?576"),
        ({"keys": [Delete(f"k{number}") for number in range(129)]}, "128"),
    ],
)
def test_a_limit_is_named_and_nothing_is_written(session: Session, members: dict[str, Any], limit: str) -> None:
    with pytest.raises(InvalidRequest, match=limit):
        session.write(**members)
    assert session.info() is None


@dataclass
class Said:
    role: str
    content: Any


class Pair(NamedTuple):
    role: str
    content: str


def test_a_named_tuple_of_messages_is_a_batch(session: Session) -> None:
    Turn = namedtuple("Turn", "question thought answer")
    turn = Turn({"n": 1}, Message("two", "m-2"), Said("assistant", "three"))
    session.write(append=turn)
    assert [entry.data for entry in session.entries()] == [{"n": 1}, "two", {"role": "assistant", "content": "three"}]
    with pytest.raises(TypeError, match="put one message in a list"):
        session.write(append=turn._replace(question="user"))


def test_a_message_is_one_entry(session: Session) -> None:
    said = {"role": "user", "content": "hi"}
    assert session.append_message(Said("user", "hi"), id="m-1") == 0
    assert session.append_message("hi") == 1
    session.write(append=[Said("user", [Said("user", "hi")]), Message(Said("user", "\ud83d"))])
    assert [(entry.id, entry.data) for entry in session.entries()] == [
        ("m-1", said),
        (None, "hi"),
        (None, {"role": "user", "content": [said]}),
        (None, {"role": "user", "content": "\ud83d"}),
    ]


def test_a_step_that_looks_like_a_message_is_rejected(session: Session) -> None:
    with pytest.raises(TypeError, match="use append_message"):
        session.append("user", "hi")
    assert session.info() is None


@pytest.mark.parametrize("method", ["append", "append_message", "append_new"])
def test_an_append_can_require_the_log_and_set_its_ttl(session: Session, method: str) -> None:
    def append(**options: Any) -> None:
        getattr(session, method)([{"n": 1}] if method == "append_new" else {"n": 1}, **options)

    for _ in range(2):
        with pytest.raises(SessionChanged, match="deleted or has expired"):
            append(if_exists=True)
        assert session.info() is None
        session.write(append=[0])
        append(if_exists=True, ttl=600)
        assert (info := session.info()) and (info.next_index, info.ttl) == (2, 600)
        session.delete()


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda session: session.append("code"), "code and output_heap"),
        (lambda session: session.append({}, expected_index=0), "use write"),
        (lambda session: session.write(append={"role": "user"}), "list of messages"),
        (lambda session: session.write(append=Said("user", "hi")), "list of messages"),
        (lambda session: session.append_new(Pair("user", "hi")), "list of messages"),
        (lambda session: session.append("code", "heap", if_exists=True), "neither ttl nor if_exists"),
        (lambda session: session.write(append=[b"bytes"]), "not JSON serializable"),
        (lambda session: session.write(keys=["key"]), "Put or Delete"),
        (lambda session: session.write(if_revision=0, if_exists=True), "contradicts"),
        (lambda session: session.read(last=-1), "0 or more"),
    ],
)
def test_wrong_arguments(session: Session, call: Callable[[Session], object], message: str) -> None:
    with pytest.raises((TypeError, ValueError), match=message):
        call(session)


@pytest.mark.parametrize("truncate", [None, 10])
def test_a_read_of_several_pages_is_of_one_revision(node: Node, session: Session, truncate: int | None) -> None:
    for start in range(0, 2400, 800):
        session.write(append=range(start, start + 800), set={"is_new": False})
    pending = [truncate]

    def respond(request: Request) -> Response:
        if "start_after" in request.path and pending:
            session.write(truncate=pending.pop(), append=["new"], set={"is_new": True})
        return forward(request, node.url)

    with serving(respond) as url, Client(url) as reader:
        contents = reader.session(session.name).read(last=2200)
    assert contents and not pending
    expected = [*range(10), "new"] if truncate else list(range(200, 2400))
    assert [entry.data for entry in contents.entries] == expected
    assert contents.state == {"is_new": bool(truncate)}


def test_a_retried_pop_removes_one_entry(node: Node, session: Session) -> None:
    session.write(append=[0, 1, 2])
    with HTTPProxy(node.client_port) as proxy, Client(proxy.url) as client:
        proxy.to_lose = 1
        assert (entry := client.session(session.name).pop()) and entry.data == 2
    assert proxy.to_lose == 0 and data(session) == [0, 1]


def test_concurrent_pops_take_each_entry_once(session: Session) -> None:
    assert session.pop() is None
    session.write(append=range(30))
    with ThreadPoolExecutor(4) as pool:
        popped = list(pool.map(lambda _: session.pop(), range(34)))
    assert sorted(entry.data for entry in popped if entry) == list(range(30))


def test_concurrent_writers_store_each_id_once(node: Node, session: Session) -> None:
    messages = [Message(number, f"m-{number}") for number in range(60)]

    async def write(client: AsyncClient, size: int) -> int:
        own = client.session(session.name)
        return sum([await own.append_new(messages[start : start + size] * 2) for start in range(0, 60, size)])

    async def main() -> list[int]:
        async with AsyncClient(node.url, timeout=50) as client:
            return await asyncio.gather(*(write(client, size) for size in (2, 3, 5, 7)))

    assert sum(asyncio.run(main())) == 60
    assert data(session) == list(range(60))


def test_cached_ids_follow_the_log(node: Node, session: Session) -> None:
    a, b = Message("a", "a"), Message("b", "b")
    with HTTPProxy(node.client_port) as proxy, Client(proxy.url) as client:
        writer = client.session(session.name)
        assert (writer.append_new([a]), writer.append_new([a, "no id", "no id"]), len(proxy.requests)) == (1, 2, 2)
        session.write(append=[b, *range(200)])
        assert writer.append_new([a, b]) == 0
        assert json.loads(proxy.requests[-1].body) == {}
        session.write(truncate=1)
        assert writer.append_new([a, b]) == 1
        session.delete()
        assert writer.append_new([b]) == 1
    assert data(session) == ["b"]


def test_listing_and_deleting_by_prefix(client: Client) -> None:
    for name in "bcab":
        client.session(f"listed/{name}").write(append=[name], set={"title": name})
    client.session("listed-not").write()
    assert list(client.sessions("listed/", order="changed")) == ["listed/b", "listed/a", "listed/c"]
    details = client.session_details("listed/", order="changed", state=True)
    assert [(info.name, info.next_index, info.state) for info in islice(details, 1)] == [
        ("listed/b", 2, {"title": "b"})
    ]
    assert [(info.name[-1], info.state) for info in client.session_details("listed/")] == [(n, None) for n in "abc"]
    with pytest.raises(InvalidRequest):
        client.delete_sessions("")
    assert client.delete_sessions("listed/") == 3
    assert list(client.sessions("listed")) == ["listed-not"]


def test_a_feed_reports_messages_and_expiry(client: Client, session: Session) -> None:
    with client.feed(sessions=session.name) as feed:
        session.append(Message("\ud83d", "m-0"))
        event = next(feed)
        assert isinstance(event, SessionAppend) and event.entry
        assert (event.entry.id, event.entry.data) == ("m-0", "\ud83d")
        revision = session.write(truncate=0).revision
        assert next(feed) == SessionTruncate(session.name, 0, revision)
        revision = session.write(ttl=1).revision
        assert next(feed) == SessionUpdate(session.name, revision)
        event = next(feed)
        assert isinstance(event, SessionDelete) and event.expired


def test_listing_and_deleting_take_several_pages(node: Node, client: Client) -> None:
    names = [f"paged/{number:04}" for number in range(1010)]

    async def create() -> list[int]:
        async with AsyncClient(node.url, timeout=50) as writer:
            return [each.revision for each in await asyncio.gather(*(writer.session(name).write() for name in names))]

    newest_first = [name for _, name in sorted(zip(asyncio.run(create()), names, strict=True), reverse=True)]
    assert list(client.sessions("paged/", order="changed")) == newest_first
    assert [info.name for info in client.session_details("paged/", order="changed")] == newest_first
    assert [info.name for info in client.session_details("paged/")] == names
    assert client.delete_sessions("paged/", idempotency_key="paged") == 1010
