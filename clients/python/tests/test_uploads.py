"""An acknowledged upload holds exactly the bytes of its source."""

import asyncio
import gzip
import os
import resource
import socket
import tarfile
from array import array
from asyncio import to_thread as threaded
from collections.abc import AsyncIterator, Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from hashlib import sha256
from http.client import HTTPResponse
from io import BytesIO, RawIOBase
from pathlib import Path
from random import Random
from tempfile import SpooledTemporaryFile
from threading import Event
from typing import IO, Any

import pytest
from raftd import AsyncClient, Client, Conflict, Heap, RaftdError, SourceChanged, Unavailable
from servers import Request, Response, forward, serving
from testbed.node import Node
from testbed.proxy import Fault, Proxy

PIECE = 16 * 1024
CONTENT = bytes(range(256)) * 200


@pytest.fixture(autouse=True)
def short_pieces(monkeypatch: pytest.MonkeyPatch) -> None:
    for module in ("_base.sources", "_heaps.uploads"):
        monkeypatch.setattr(f"raftd.{module}.PIECE_SIZE", PIECE)


@pytest.fixture
def heap(node: Node, request: pytest.FixtureRequest) -> Iterator[Heap]:
    with Client(node.url) as client:
        heap = client.heaps[f"uploads/{request.node.name}"]
        heap.write(b"before")
        yield heap


class Stream(RawIOBase):
    """It cannot seek, and its reads are short."""

    def __init__(self, content: bytes):
        self._content = BytesIO(content)

    def read(self, size: int = -1) -> bytes:
        return self._content.read(min(size, 5000))


class Sources:
    """Each public method returns one kind of source with the content."""

    def __init__(self, content: bytes, folder: Path, opened: ExitStack):
        self._content = content
        self._path = folder / "source"
        self._path.write_bytes(content)
        self._opened = opened

    def plain_bytes(self) -> object:
        return self._content

    def mutable_bytes(self) -> object:
        return bytearray(self._content)

    def wide_items(self) -> object:
        return array("I", self._content)

    def strided_view(self) -> object:
        doubled = bytearray(2 * len(self._content))
        doubled[::2] = self._content
        return memoryview(doubled)[::2]

    def path(self) -> object:
        return self._path

    def file_at_offset(self) -> object:
        return self._at_offset(self._path.open("w+b"))

    def spooled_file(self) -> object:
        return self._at_offset(SpooledTemporaryFile())  # noqa: SIM115

    def compressed_file(self) -> object:
        self._path.write_bytes(gzip.compress(self._content, 1))
        return self._opened.enter_context(gzip.open(self._path))  # noqa: SIM115

    def archive_member(self) -> object:
        with tarfile.open(self._path.with_suffix(".tar"), "w") as archive:
            archive.add(self._path, "member")
        return self._opened.enter_context(tarfile.open(self._path.with_suffix(".tar"))).extractfile("member")  # noqa: SIM115

    def stream(self) -> object:
        return Stream(self._content)

    def generator(self) -> Iterator[bytearray]:
        """It reuses its buffer, and has empty pieces."""
        buffer = bytearray()
        for start in range(0, len(self._content), 7000):
            for piece in (b"", self._content[start : start + 7000]):
                buffer[:] = piece
                yield buffer

    def piece_list(self) -> object:
        return [self._content[:9], self._content[9:]]

    async def async_generator(self) -> AsyncIterator[bytearray]:
        for piece in self.generator():
            yield piece

    def async_stream(self) -> object:
        reader = asyncio.StreamReader(limit=10)
        reader.feed_data(self._content)
        reader.feed_eof()
        return reader

    def _at_offset(self, file: IO[bytes]) -> object:
        self._opened.enter_context(file).write(b"header" + self._content)
        file.seek(len(b"header"))
        return file


KINDS = [name for name in vars(Sources) if not name.startswith("_")]


def test_every_kind_of_source_survives_a_faulty_link(node: Node, tmp_path: Path, random: Random) -> None:
    cases = [(kind, is_async) for kind in KINDS for is_async in (False, True) if is_async or "async" not in kind]
    links: list[Proxy] = []

    async def upload(kind: str, is_async: bool, random: Random) -> bool:
        name = f"faulty-{kind}-{is_async}"
        content = random.randbytes(4 * random.randrange(100, 50_000))
        faults = [
            Fault("refuse"),
            Fault("cut", random.randrange(len(content))),
            Fault("stall", random.randrange(len(content))),
            Fault("cut", random.randrange(150), "response"),
            Fault("stall", random.randrange(150), "response"),
        ]
        planned = iter(random.sample(faults, 2))
        link = listening.enter_context(Proxy(node.client_port, on_connect=lambda: next(planned, None)))
        links.append(link)
        (tmp_path / name).mkdir()
        # Six times the address give an attempt a sixth of the timeout, which keeps stalls short.
        urls = [link.url] * 6
        with (
            ExitStack() as opened,
            Client(node.url) as direct,
            Client(*urls, timeout=18, learn_members=False) as blocking,
        ):
            source = getattr(Sources(content, tmp_path / name, opened), kind)()
            try:
                async with AsyncClient(*urls, timeout=18, learn_members=False) as client:
                    write = client.heaps[name].write if is_async else blocking.heaps[name].write
                    stored: Any = await (write(source) if is_async else threaded(write, source))  # type: ignore[misc]
            except Unavailable:
                return False
            assert (stored.size, stored.digest) == (len(content), sha256(content).hexdigest()), name
            assert await threaded(direct.heaps[name].read) == content, name
            return True

    async def upload_all() -> list[bool]:
        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(len(cases)))
        return await asyncio.gather(*(upload(*case, Random(random.random())) for case in cases))

    with ExitStack() as listening:
        acknowledged = asyncio.run(upload_all())
    assert sum(acknowledged) > len(cases) / 2
    assert all(link.injected for link in links)


class Meddled:
    """A file that is changed just before its nth read."""

    def __init__(self, file: IO[bytes], number: int, change: Callable[[], object]):
        self._file = file
        self._reads_left = number
        self._change = change

    def read(self, size: int) -> bytes:
        self._reads_left -= 1
        if self._reads_left == 0:
            self._change()
        return self._file.read(size)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._file, name)


def rewrite(path: Path) -> None:
    """Size and time stay the same, as on a file system with a coarse clock."""
    before = path.stat()
    path.write_bytes(CONTENT[::-1])
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


CHANGES: dict[str, Callable[[Path], object]] = {
    "rewritten": rewrite,
    "truncated": lambda path: os.truncate(path, 2 * PIECE),
    "rewritten and grown": lambda path: path.write_bytes(b"new" + CONTENT[3:] + b"more"),
}


@pytest.mark.parametrize("read", [2, 7], ids=["while hashed", "while sent"])
@pytest.mark.parametrize("change", CHANGES)
def test_a_file_that_changes_is_never_stored(heap: Heap, tmp_path: Path, change: str, read: int) -> None:
    (path := tmp_path / "file").write_bytes(CONTENT)
    with path.open("rb", buffering=0) as file, pytest.raises(SourceChanged, match="^write heap uploads/") as caught:
        heap.write(Meddled(file, read, lambda: CHANGES[change](path)))
    assert (heap.read(), caught.value.outcome_unknown) == (b"before", False)


@pytest.mark.parametrize(
    ("read", "change"), [(1, lambda path: path.write_bytes(b"")), (7, lambda path: os.utime(path, (1, 1)))]
)
def test_size_and_time_reveal_what_the_bytes_do_not(
    heap: Heap, tmp_path: Path, read: int, change: Callable[[Path], object]
) -> None:
    (path := tmp_path / "file").write_bytes(CONTENT)
    with path.open("rb") as file, pytest.raises(SourceChanged):
        heap.write(Meddled(file, read, lambda: change(path)))
    assert heap.read() == b"before"


@pytest.mark.parametrize(("read", "added"), [(2, b"more"), (7, b"")], ids=["while hashed", "while sent"])
def test_a_file_that_only_grows_is_stored_as_a_prefix(heap: Heap, tmp_path: Path, read: int, added: bytes) -> None:
    (path := tmp_path / "file").write_bytes(CONTENT)
    with path.open("rb", buffering=0) as file, path.open("ab", buffering=0) as writer:
        heap.write(Meddled(file, read, lambda: writer.write(b"more")))
    assert heap.read() == CONTENT + added


def test_a_file_that_is_replaced_is_stored_as_it_was(heap: Heap, tmp_path: Path) -> None:
    (path := tmp_path / "file").write_bytes(CONTENT)
    (newer := tmp_path / "newer").write_bytes(b"newer")
    with path.open("rb") as file:
        heap.write(Meddled(file, 7, lambda: newer.replace(path)))
    assert heap.read() == CONTENT


def test_a_change_after_a_complete_attempt_leaves_the_outcome_unknown(node: Node) -> None:
    file = BytesIO(CONTENT)

    def respond(request: Request) -> Response:
        forward(request, node.url)
        file.seek(0)
        file.write(b"other")
        return Response(504)

    with serving(respond) as url, Client(url) as client, pytest.raises(SourceChanged, match="has changed") as caught:
        client.heaps["uploads/unknown"].write(file)
    assert caught.value.outcome_unknown


def test_a_body_that_a_proxy_alters_is_not_acknowledged(node: Node) -> None:
    def respond(request: Request) -> Response:
        request.headers.pop("repr-digest", None)
        request.body = request.body.upper()
        return forward(request, node.url)

    with serving(respond) as url, Client(url) as client, pytest.raises(RaftdError, match="bytes differ"):
        client.heaps["uploads/altered"].write(b"lower")


def test_a_caller_can_retry_with_the_same_file(heap: Heap) -> None:
    file = BytesIO(CONTENT)
    file.seek(3)
    with pytest.raises(Conflict):
        heap.write(file, expected_revision=0)
    heap.write(file)
    assert heap.read() == CONTENT[3:]
    with pytest.raises(ValueError, match="at its end"):
        heap.write(file)
    assert heap.read() == CONTENT[3:]
    file.seek(0)
    assert heap.write(file).size == len(CONTENT)


@pytest.mark.parametrize("make", [Stream, lambda content: iter([content]), lambda content: (yield content)])
def test_a_stream_that_was_read_does_not_empty_the_heap(heap: Heap, make: Callable[[bytes], Any]) -> None:
    heap.write(source := make(CONTENT))
    with pytest.raises(ValueError, match="at its end"):
        heap.write(source)
    assert heap.read() == CONTENT
    assert heap.write(BytesIO()).size == heap.write(piece for piece in [b""]).size == 0


@pytest.mark.parametrize("make", [Stream, lambda content: iter([content])])
def test_a_consumed_stream_is_rejected(heap: Heap, make: Callable[[bytes], Any]) -> None:
    source = make(CONTENT)
    with pytest.raises(Conflict):
        heap.write(source, expected_revision=0)
    with pytest.raises(ValueError, match="open the source again"):
        heap.write(source)
    assert heap.read() == b"before"


def test_a_cancelled_upload_lets_go_of_its_file(node: Node, heap: Heap) -> None:
    is_reading, may_continue = Event(), Event()

    def pause() -> None:
        is_reading.set()
        may_continue.wait(30)

    async def story() -> None:
        file: Any = Meddled(BytesIO(CONTENT), 2, pause)
        async with AsyncClient(node.url) as client:
            write = asyncio.create_task(client.heaps[heap.name].write(file))
            await threaded(is_reading.wait, 30)
            with pytest.raises(ValueError, match="another upload"):
                await client.heaps[heap.name].write(file)
            write.cancel()
            may_continue.set()
            await asyncio.wait([write])
            await client.heaps[heap.name].write(file)

    asyncio.run(story())
    assert heap.read() == CONTENT


def test_a_stream_that_only_seems_to_end_is_not_stored(heap: Heap) -> None:
    near, far = socket.socketpair()
    with near, far, near.makefile("rb", buffering=0) as stream:
        far.sendall(b"the beginning")
        near.setblocking(False)
        with pytest.raises(ValueError, match="non-blocking"):
            heap.write(stream)
        far.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nthe beginning")
        far.close()
        response = HTTPResponse(near)
        response.begin()
        with pytest.raises(OSError, match="87 bytes early"):
            heap.write(response)
    assert heap.read() == b"before"


def test_queued_uploads_keep_no_file_open(node: Node, tmp_path: Path) -> None:
    (path := tmp_path / "file").write_bytes(b"small")

    async def there_and_back() -> None:
        async with AsyncClient(node.url) as client:
            heaps = [client.heaps[f"uploads/many/{number}"] for number in range(120)]
            await asyncio.gather(*(heap.write(path) for heap in heaps))
            await asyncio.gather(*(heap.save(path) for heap in heaps))

    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (len(os.listdir("/proc/self/fd")) + 80, limits[1]))
    try:
        asyncio.run(there_and_back())
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)


def test_a_str_is_neither_a_path_nor_a_text(heap: Heap, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    heap.save("~/notes")
    before = heap.info()
    for text in ("~/notes", '{"not": "a file"}', ""):
        with pytest.raises(TypeError, match=r"Path\(name\).*text\.encode\(\)"):
            heap.write(text)  # type: ignore[arg-type]
    assert heap.info() == before
    assert heap.write(Path("~/notes")).size == len((tmp_path / "notes").read_bytes())
