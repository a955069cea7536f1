"""The contents of heaps, on three nodes."""

import asyncio
import os
import tracemalloc
from collections.abc import Callable, Iterator
from hashlib import sha256
from io import BytesIO, StringIO
from pathlib import Path
from random import Random

import pytest
from raftd import AsyncClient, Client, Conflict, HeapDelete, HeapInfo, HeapWrite, InvalidRequest, LeaseLost, NotFound
from testbed.cluster import Cluster
from testbed.node import Node
from testbed.programs import Programs

MIB = 1 << 20


@pytest.fixture
def client(urls: list[str]) -> Iterator[Client]:
    with Client(*urls, timeout=30) as client:
        yield client


@pytest.fixture
def short_ranges(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftd._heaps.contents.RANGE_SIZE", 4)


class Interrupted(BytesIO):
    """Runs the action when an upload has sent its first MiB."""

    def __init__(self, content: bytes, action: Callable[[], object]):
        super().__init__(content)
        self.actions = [action]

    def seek(self, offset: int, whence: int = 0) -> int:
        if offset == MIB and self.actions:
            self.actions.pop()()
        return super().seek(offset, whence)


def node_of(client: Client, cluster: Cluster) -> Node:
    url = client._transport.cluster._nodes.next().url
    return next(node for node in cluster.nodes if node.url == url)


def test_a_heap_from_its_write_to_its_deletion(client: Client) -> None:
    heap = client.heaps["life/ä b?"]
    heap.merge({"kind": "test", "old": ""})
    assert heap.info() is None
    with client.feed(heaps="life/") as feed:
        revision = heap.write(b"abc", content_type="text/plain", expected_revision=0).revision
        assert next(feed) == HeapWrite(heap.name, 3, revision)
    assert heap.info() == HeapInfo(revision, 3, sha256(b"abc").hexdigest(), heap.name, "text/plain")
    assert heap.delete("old") == heap.delete([]) == {"kind": "test"}
    assert [(each.heap, each.size, each.tags) for each in client.heaps.list("life/")] == [(heap.name, 3, heap.tags())]
    with pytest.raises(Conflict):
        heap.write(b"", expected_revision=0)
    with pytest.raises(Conflict):
        heap.delete(expected_revision=revision + 1)
    with client.feed(heaps="life/") as feed:
        assert [heap.delete(), heap.delete(), heap.tags()] == [True, False, {}]
        assert isinstance(next(feed), HeapDelete)
    with pytest.raises(NotFound):
        heap.read()


@pytest.mark.parametrize("content", [b"", b"01234567", b"0123456789"])
def test_ranges_are_slices(client: Client, short_ranges: None, content: bytes) -> None:
    client.heaps["ranges"].write(content)
    for start, stop in [(0, None), (0, 0), (0, 4), (1, 7), (3, 3), (5, None), (7, 99), (8, None), (50, 60)]:
        assert client.heaps["ranges"].read(start, stop) == content[start:stop]


def test_paths_open_files_and_pipes(client: Client, tmp_path: Path) -> None:
    heap, path = client.heaps["sources"], tmp_path / "file"
    path.write_bytes(b"on disk")
    reading, writing = os.pipe()
    os.write(writing, b"piped")
    os.close(writing)
    with path.open("rb") as file, open(reading, "rb") as pipe:
        file.read(3)
        found = [heap.write(source) and heap.read() for source in (path, file, pipe)]
    assert found == [b"on disk", b"disk", b"piped"]
    with pytest.raises(TypeError, match="'rb'"):
        heap.write(StringIO())  # type: ignore[arg-type]


def test_compose_leases_and_repetitions(client: Client) -> None:
    part, whole = client.heaps["part"], client.heaps["whole"]
    first = part.write(b"ab", idempotency_key="once")
    assert part.write(b"ab", idempotency_key="once") == first
    assert whole.compose("part").digest == first.digest
    with client.lease("composer") as lease:
        assert whole.compose(["part", "whole"], lease=lease.ending).digest is None
    with pytest.raises(LeaseLost):
        whole.write(b"late", lease=lease.claim)
    with pytest.raises(NotFound):
        whole.compose(["part", "missing"])
    assert whole.read() == b"abab"


def test_two_revisions_are_never_mixed(client: Client, short_ranges: None) -> None:
    client.heaps["mixed"].write(b"old old old")
    pieces = client.heaps["mixed"].stream(1)
    next(pieces)
    client.heaps["mixed"].write(b"new new new")
    with pytest.raises(Conflict, match="during the read"):
        next(pieces)


def test_a_file_that_changes_is_not_stored(client: Client) -> None:
    changing: Interrupted = Interrupted(bytes(2 * MIB), lambda: changing.write(b"changed"))
    with pytest.raises(InvalidRequest):
        client.heaps["changing"].write(changing)
    shrinking: Interrupted = Interrupted(bytes(2 * MIB), lambda: shrinking.truncate(1))
    with pytest.raises(OSError, match="shrunk"):
        client.heaps["changing"].write(shrinking)
    assert client.heaps["changing"].info() is None


def test_files_are_streamed_with_asyncio(urls: list[str], tmp_path: Path, random: Random) -> None:
    content = random.randbytes(MIB + 1) * 48
    (tmp_path / "in").write_bytes(content)

    async def there_and_back() -> None:
        async with AsyncClient(*urls, timeout=30) as client:
            await client.heaps["streamed"].write(tmp_path / "in")
            await client.heaps["streamed"].save(tmp_path / "out")

    tracemalloc.start()
    try:
        asyncio.run(there_and_back())
        assert tracemalloc.get_traced_memory()[1] < len(content)
    finally:
        tracemalloc.stop()
    assert (tmp_path / "out").read_bytes() == content


def test_a_refusal_before_the_body_is_heard(programs: Programs, tmp_path: Path) -> None:
    async def write(url: str) -> None:
        async with AsyncClient(url) as client:
            await client.heaps["large"].write(bytes(64 * MIB))

    with Cluster.on_free_ports(programs, tmp_path, ["--max-heap-size=1MiB"], count=1) as cluster:
        cluster.start()
        with Client(cluster.nodes[0].url) as client, pytest.raises(InvalidRequest, match="max-heap-size"):
            client.heaps["large"].write(bytes(64 * MIB))
        with pytest.raises(InvalidRequest, match="max-heap-size"):
            asyncio.run(write(cluster.nodes[0].url))


def test_transfers_go_on_when_their_node_is_killed(client: Client, cluster: Cluster, random: Random) -> None:
    content, victim = random.randbytes(9 * MIB), node_of(client, cluster)
    client.heaps["killed"].write(Interrupted(content, victim.kill))
    assert not victim.is_running
    cluster.start([victim])
    pieces = client.heaps["killed"].stream()
    first = next(pieces)
    (victim := node_of(client, cluster)).kill()
    assert b"".join([first, *pieces]) == content
    cluster.start([victim])
