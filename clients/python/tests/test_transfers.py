"""Contents on a way that is slow, breaks, or changes them."""

from base64 import b64encode
from collections.abc import Iterator
from hashlib import sha256
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from io import BytesIO
from pathlib import Path
from random import Random
from threading import Event, Thread

import pytest
from raftd import Client, RaftdError, Unavailable, __version__
from raftd._core.failover import MOST_BROKEN_TRANSFERS, Failure, Result, attempts
from raftd._core.nodes import Nodes
from raftd._core.steps import Send
from raftd._heaps.contents import Download
from raftd._http.deadlines import Deadline
from virtual import Clock, carry_out, use_clock

CONTENT = b"twelve bytes"
PAUSE_SECONDS = 5.0
"""Of CLOCK, before each byte of a slow transfer."""
CLOCK = Clock()
HAS_MOVED = Event()


class Way(BaseHTTPRequestHandler):
    """The name of the heap says what happens to it."""

    def do_GET(self) -> None:
        self.send_response(200)
        self.send_header("Raftd-Version", __version__)
        self.send_header("ETag", '"1"')
        self.send_header("Repr-Digest", f"sha-256=:{b64encode(sha256(CONTENT).digest()).decode()}:")
        self.end_headers()
        for byte in CONTENT.upper() if "changed" in self.path else CONTENT:
            HAS_MOVED.clear()
            CLOCK.now += PAUSE_SECONDS
            self.wfile.write(bytes([byte]))
            if "slow" in self.path:
                assert HAS_MOVED.wait(60)

    def do_PUT(self) -> None:
        size = len(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(201)
        self.send_header("Raftd-Version", __version__)
        self.end_headers()
        self.wfile.write(b'{"revision": 1, "size": %d, "digest": null}' % size)


class SlowFile(BytesIO):
    def seek(self, offset: int, whence: int = 0) -> int:
        CLOCK.now += PAUSE_SECONDS
        return super().seek(offset, whence)


@pytest.fixture(scope="module")
def client() -> Iterator[Client]:
    with ThreadingHTTPServer(("127.0.0.1", 0), Way) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        with Client(f"http://127.0.0.1:{server.server_port}", timeout=10 * PAUSE_SECONDS) as client:
            yield client
        server.shutdown()


def test_bytes_that_move_outlast_the_timeout(client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    extend = Deadline.extend

    def extend_and_notify(deadline: Deadline) -> None:
        extend(deadline)
        HAS_MOVED.set()

    monkeypatch.setattr(Deadline, "extend", extend_and_notify)
    monkeypatch.setattr("raftd._base.sources.PIECE_SIZE", 1)
    use_clock(client, CLOCK, monkeypatch)
    assert client.heaps["slow"].read() == CONTENT
    assert client.heaps["slow"].write(SlowFile(CONTENT)).size == len(CONTENT)


def test_only_checked_contents_replace_a_file(client: Client, tmp_path: Path) -> None:
    (file := tmp_path / "state").write_bytes(b"old")
    file.chmod(0o600)
    with pytest.raises(RaftdError, match="digest"):
        client.heaps["changed"].save(file)
    assert (list(tmp_path.iterdir()), file.read_bytes()) == ([file], b"old")
    client.heaps["whole"].save(file)
    assert (file.read_bytes(), file.stat().st_mode & 0o777) == (CONTENT, 0o600)


def test_a_long_transfer_is_tried_again_but_not_for_ever(random: Random) -> None:
    clock, sent = Clock(), []

    def send(step: Send) -> Result:
        sent.append(step)
        assert len(sent) < 100
        clock.now += 60
        return Failure("reset", was_sent=True, moving_seconds=60)

    with pytest.raises(Unavailable):
        carry_out(attempts(Download("heap").call(), Nodes(("a", "b"), random), 10, clock), clock, send)
    assert len(sent) == MOST_BROKEN_TRANSFERS + 1
