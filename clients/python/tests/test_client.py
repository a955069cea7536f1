"""Every method of both clients, on three nodes."""

import asyncio
import inspect
from collections.abc import Iterator
from urllib.request import urlopen

import pytest
import raftd
from raftd import (
    AsyncClient,
    Client,
    Compacted,
    Conflict,
    Delete,
    Exists,
    Get,
    InvalidRequest,
    KeyChange,
    KeyValue,
    Missing,
    NotFound,
    Origin,
    Put,
    RevisionIs,
    SessionInfo,
    TaggedHeap,
    ValueIs,
)

ODD_NAMES = [".", "..", "a/../b", "a//b", "/a", "a/", "a b", "a+b", "a?b#c", "a%2Fb", "ü", "a&b=c", "a;b"]


@pytest.fixture
def client(urls: list[str]) -> Iterator[Client]:
    with Client(*urls) as client:
        yield client


@pytest.mark.smoke
def test_keys(client: Client) -> None:
    revision = client.put("keys/a", "one", expected_revision=0)
    assert client.get("keys/a") == KeyValue("keys/a", b"one", revision)
    with pytest.raises(Conflict, match=f"put keys/a: the key is at revision {revision}"):
        client.put("keys/a", "two", expected_revision=0)
    newer = client.put("keys/a", b"\xff", expected_revision=revision)
    with pytest.raises(Conflict):
        client.delete("keys/a", expected_revision=revision)
    assert client.delete("keys/a", expected_revision=newer)
    assert not client.delete("keys/a")
    assert client.get("keys/a") is None
    with pytest.raises(InvalidRequest, match="the key is empty"):
        client.put("", "value")


def test_any_name_stays_what_it_is(client: Client) -> None:
    for name in ODD_NAMES:
        client.put(name, name)
        client.session(name).append(name, "heap")
        client.heap(name).replace({"name": name})
    for name in ODD_NAMES:
        assert client.get(name) == KeyValue(name, name.encode(), getattr(client.get(name), "revision", 0))
        assert [entry.code for entry in client.session(name).entries()] == [name]
        assert list(client.heaps({"name": name})) == [TaggedHeap(name, {"name": name})]
    assert set(ODD_NAMES) <= {found.key for found in client.list()}
    assert set(ODD_NAMES) <= set(client.sessions())


def test_lists_have_all_pages(client: Client) -> None:
    names = [f"pages/{number:03}" for number in range(120)]
    for name in names:
        client.put(name, b"\x00\xff")
        client.session(name).append("code", "heap")
        client.heap(name).replace({"page": "yes"})
        client.session("pages").append(name, "heap")
    assert [(found.key, found.value) for found in client.list("pages/", limit_per_page=7)] == [
        (name, b"\x00\xff") for name in names
    ]
    assert list(client.sessions("pages/")) == names
    assert [found.heap for found in client.heaps({"page": "yes"}, prefix="pages/")] == names
    assert [entry.code for entry in client.session("pages").entries()] == names
    assert [entry.code for entry in client.session("pages").entries(newest_first=True)] == names[::-1]


def test_a_search_goes_on_after_a_page_without_a_match(client: Client) -> None:
    """A node looks at 1 MiB of entries for one page."""
    session = client.session("search")
    for code in ("needle 0", "x" * 700_000, "x" * 700_000, "needle 3"):
        session.append(code, "heap")
    assert [entry.index for entry in session.entries(contains="needle")] == [0, 3]
    assert [entry.index for entry in session.entries(contains="needle", newest_first=True)] == [3, 0]
    assert [entry.index for entry in session.entries(0, contains="needle")] == [3]


@pytest.mark.smoke
def test_transactions(client: Client) -> None:
    old = client.put("txn/a", "old")
    conditions = [Exists("txn/a"), Missing("txn/b"), RevisionIs("txn/a", old), ValueIs("txn/a", "old")]
    then = [Put("txn/a", b"\xff"), Put("txn/b", "new"), Delete("txn/c"), Get("txn/d")]
    done = client.transaction(conditions, then, [Get("txn/a")])
    assert (done.succeeded, done.results) == (True, [False, True, False, None])
    refused = client.transaction(conditions, then, [Get("txn/a")])
    assert (refused.succeeded, refused.results) == (False, [KeyValue("txn/a", b"\xff", done.revision)])


@pytest.mark.smoke
def test_session_logs(client: Client) -> None:
    session = client.session("logs/a")
    assert session.latest() is None
    assert session.append("x = 1", "heap-1", expected_head=None) == 0
    assert session.append("x = 2", "heap-2", input_heap="heap-1", output_fs="fs", expected_head="heap-1") == 1
    with pytest.raises(Conflict, match="heap-2"):
        session.append("x = 3", "heap-3", expected_head="heap-1")
    latest = session.latest()
    assert latest is not None
    assert (latest.index, latest.input_heap, latest.output_heap, latest.output_fs, latest.code) == (
        1,
        "heap-1",
        "heap-2",
        "fs",
        "x = 2",
    )
    fork = session.fork("logs/b")
    assert list(fork.entries()) == list(session.entries())
    with pytest.raises(Conflict, match="logs/b already exists"):
        session.fork("logs/b")
    with pytest.raises(NotFound, match="logs/none has no entries"):
        client.session("logs/none").fork("logs/c")
    assert session.info() == SessionInfo(0, 2, None)
    assert session.trim(before=1) == 1
    assert session.info() == SessionInfo(1, 2, None)
    assert list(session.entries()) == [latest]
    assert list(session.entries(start_after=1)) == []
    assert session.delete()
    assert not session.delete()


def test_a_step_is_recorded_once_and_forked_from(client: Client) -> None:
    session = client.session("steps/a")
    assert session.info() is None
    meta = {"status": "ok", "cost": 0.5, "output": ["ü", None]}
    assert session.append("x = 0", "heap", expected_index=0, meta=meta) == 0
    with pytest.raises(Conflict, match="the next entry has the index 1"):
        session.append("x = 0", "heap", expected_index=0)
    session.append("x = 1", "heap", expected_index=1)
    assert [entry.meta for entry in session.entries()] == [meta, None]
    assert [entry.index for entry in session.entries(newest_first=True)] == [1, 0]
    assert [entry.index for entry in session.entries(contains="= 1")] == [1]
    fork = session.fork("steps/b", through=0)
    assert fork.info() == SessionInfo(0, 1, Origin("steps/a", 0))
    assert list(fork.entries()) == list(session.entries())[:1]
    with pytest.raises(NotFound, match="steps/a has no entry 7"):
        session.fork("steps/c", through=7)


def test_heap_tags(client: Client) -> None:
    heap = client.heap("tags")
    assert heap.tags() == {}
    assert heap.replace({"kind": "training", "owner": "a"}) == {"kind": "training", "owner": "a"}
    assert heap.merge({"owner": None, "step": "1"}) == {"kind": "training", "step": "1"}
    assert heap.delete("kind") == {"step": "1"}
    assert heap.delete(["step"]) == heap.tags() == {}


@pytest.mark.smoke
def test_a_watch_from_now_and_from_a_revision(client: Client) -> None:
    client.put("watch/a", "before")
    with client.watch("watch/") as changes:
        revision = client.put("watch/a", b"\xff")
        client.put("other", "")
        deletion = client.transaction([], [Delete("watch/a")]).revision
        events = [next(changes), next(changes)]
    assert events == [KeyChange("watch/a", b"\xff", revision), KeyChange("watch/a", None, deletion)]
    with client.watch("watch/", from_revision=revision) as changes:
        assert [next(changes), next(changes)] == events


def test_a_watch_goes_on_between_changes_of_one_revision(client: Client) -> None:
    keys = [f"together/{number}" for number in range(3)]
    revision = client.transaction([], [Put(key, "") for key in keys]).revision
    with client.watch("together/", from_revision=revision) as changes:
        done = next(changes)
    with client.watch("together/", after=done.id) as changes:
        assert [done.key, next(changes).key, next(changes).key] == keys


async def test_a_watch_goes_on_after_a_timeout_of_its_reader(urls: list[str]) -> None:
    async with AsyncClient(*urls) as client, client.watch("patient/") as changes:
        for number in range(3):
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(anext(changes), 0.01)
            revision = await client.put("patient/a", str(number))
            assert await anext(changes) == KeyChange("patient/a", str(number).encode(), revision)


@pytest.mark.smoke
async def test_the_asynchronous_client(urls: list[str]) -> None:
    async with AsyncClient(*urls) as client:
        async with client.watch("async/") as changes:
            revision = await client.put("async/a", "one")
            assert await anext(changes) == KeyChange("async/a", b"one", revision)
        assert await client.get("async/a") == KeyValue("async/a", b"one", revision)
        assert [found.key async for found in client.list("async/")] == ["async/a"]
        assert (await client.transaction([Exists("async/a")], [Delete("async/a")])).results == [True]
        assert not await client.delete("async/a")
        session = client.session("async/a")
        assert await session.append("x = 1", "heap-1", expected_head=None) == 0
        assert [await session.latest()] == [entry async for entry in session.entries()]
        assert [name async for name in client.sessions("async/")] == ["async/a"]
        assert await (await session.fork("async/b")).trim(before=1) == 1
        assert await session.delete()
        heap = client.heap("async")
        assert await heap.replace({"async": "yes"}) == await heap.tags() == {"async": "yes"}
        assert [found.heap async for found in client.heaps({"async": "yes"})] == ["async"]
        assert await heap.merge({"more": "yes"}) == {"async": "yes", "more": "yes"}
        assert await heap.delete(["async", "more"]) == {}


@pytest.mark.parametrize("name", ["Client", "Session", "Heap", "Watch"])
def test_both_clients_take_the_same(name: str) -> None:
    def parameters(kind: type) -> dict[str, list[str]]:
        return {
            name: [str(parameter) for parameter in inspect.signature(method).parameters.values()]
            for name, method in inspect.getmembers(kind, inspect.isfunction)
            if not name.startswith("_")
        }

    assert parameters(getattr(raftd, name)) == parameters(getattr(raftd, f"Async{name}"))


@pytest.mark.extended
def test_a_watch_of_forgotten_changes_says_so(urls: list[str]) -> None:
    """Nodes keep 64 MiB of changes."""
    with Client(*urls, timeout=50) as client:
        first = client.put("forgotten", "")
        for _ in range(65):
            latest = client.put("forgotten", bytes(1 << 20))
        with pytest.raises(Compacted, match="changes are kept from revision") as caught:
            next(client.watch("forgotten", from_revision=first))
        # The node that was asked may lag behind.
        assert first < caught.value.revision <= latest


def test_a_key_that_is_no_text_is_listed_and_watched(urls: list[str]) -> None:
    with Client(*urls) as client, client.watch("bytes/") as changes:
        urlopen(f"{urls[0]}/v3/kv/put", b'{"key": "Ynl0ZXMv/w=="}').close()
        assert [found.key for found in client.list("bytes/")] == [next(iter(changes)).key] == ["bytes/\udcff"]
