"""Single attempts against scripted servers, with and without TLS. No retry can hide a failure."""

import asyncio
import socket
import ssl
import subprocess
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, suppress
from inspect import isawaitable
from io import BytesIO
from pathlib import Path
from threading import Event
from typing import Any
from unittest.mock import Mock as Mocked

import pytest
from raftd import AsyncClient, Client
from raftd._base.sources import Source
from raftd._core.failover import Failure
from raftd._core.nodes import Node
from raftd._core.steps import Send
from raftd._core.streams import Stream as BlockingStream
from raftd._core.streams_async import Stream
from raftd._http.messages import Request
from raftd._http.network import NetworkError
from raftd._http.wire import endpoint_of
from testbed.node import Node as Server

HANG_SECONDS = 50
LARGE = bytes(range(256)) * 32 * 1024
"""More than the kernel buffers for a peer that does not read."""

pytestmark = pytest.mark.debian("openssl")
both_clients = pytest.mark.parametrize("kind", [Client, AsyncClient])


def ok(body: bytes) -> bytes:
    return b"HTTP/1.1 200 OK\r\nRaftd-Version: 0.12.0\r\nContent-Length: %d\r\n\r\n%b" % (len(body), body)


def until_closed(peer: socket.socket) -> None:
    with suppress(ConnectionError, ssl.SSLError):
        while peer.recv(4096):
            pass


class Mock:
    """A server and its client."""

    def __init__(self, kind: Any, certificate: Path | None):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.listener.settimeout(HANG_SECONDS)
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{self.listener.getsockname()[1]}"
        self.client = kind(self.url, authority=certificate)
        self.thread = ThreadPoolExecutor(1)
        self.runner = asyncio.Runner()
        self._certificate = certificate

    def serve(self, response: bytes, then: Callable[[socket.socket], object] = lambda _: None) -> Future[object]:
        """Responds to the head of a request on the next connection, and closes that without a TLS close_notify."""

        def handle() -> object:
            peer, _ = self.listener.accept()
            peer.settimeout(HANG_SECONDS)
            peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if self._certificate:
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                context.load_cert_chain(self._certificate, self._certificate.with_suffix(".key"))
                peer = context.wrap_socket(peer, server_side=True)
            with peer, peer.makefile("rb", buffering=0) as lines:
                while lines.readline().strip():
                    pass
                peer.sendall(response)
                return then(peer)

        return self.thread.submit(handle)

    def step(self, body: bytes | Source = b"", timeout: float = HANG_SECONDS) -> Send:
        return Send(Node(self.url), Request("test", "PUT", "/", body=body), timeout)

    def send(self, body: bytes | Source = b"", timeout: float = HANG_SECONDS) -> Any:
        return self.result(self.client._transport.send(self.step(body, timeout)))

    def result(self, value: Any) -> Any:
        return self.runner.get_loop().run_until_complete(value) if isawaitable(value) else value


@pytest.fixture(scope="module", params=["http", "https"])
def certificate(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path | None:
    if request.param == "http":
        return None
    folder = tmp_path_factory.mktemp("certificate")
    command = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=mock -keyout mock.key -out mock.pem -addext"
    subprocess.run([*command.split(), "subjectAltName=IP:127.0.0.1"], cwd=folder, check=True)
    return folder / "mock.pem"


@pytest.fixture
def kind() -> type:
    return AsyncClient


@pytest.fixture
def mock(kind: type, certificate: Path | None) -> Iterator[Mock]:
    mock = Mock(kind, certificate)
    with mock.listener, mock.thread, mock.runner:
        yield mock
        mock.result(mock.client.close())


@both_clients
@pytest.mark.parametrize("farewell", [b"", b"HTTP/1.1 408 Request Timeout\r\n\r\n"])
def test_a_stale_connection_is_not_reused(mock: Mock, farewell: bytes) -> None:
    is_idle = Event()
    served = mock.serve(ok(b"first"), lambda peer: is_idle.wait(HANG_SECONDS) and farewell and peer.send(farewell))
    assert mock.send().body == b"first"
    is_idle.set()
    served.result()
    mock.serve(ok(b"second"))
    assert mock.send().body == b"second"


@both_clients
def test_a_body_may_end_with_the_connection(mock: Mock) -> None:
    mock.serve(
        b"HTTP/1.1 200 OK\r\nRaftd-Version: 0.12.0\r\n\r\nbody",
        lambda peer: isinstance(peer, ssl.SSLSocket) and peer.unwrap(),
    )
    assert mock.send().body == b"body"


@both_clients
@pytest.mark.parametrize("certificate", ["https"], indirect=True)
def test_a_body_that_ends_without_a_closure_alert_is_incomplete(mock: Mock) -> None:
    mock.serve(b"HTTP/1.1 200 OK\r\nRaftd-Version: 0.12.0\r\n\r\nbo")
    failure = mock.send()
    assert isinstance(failure, Failure) and failure.was_sent and "closure alert" in failure.reason


@both_clients
@pytest.mark.parametrize("is_silent", [True, False], ids=["silent", "refusing"])
@pytest.mark.parametrize("certificate", ["http"], indirect=True)
def test_a_dead_address_of_a_name_is_skipped(mock: Mock, is_silent: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    port, resolve = mock.listener.getsockname()[1], socket.getaddrinfo

    def resolve_cluster(host: str, *rest: Any, **options: Any) -> list[Any]:
        addresses = ["127.0.0.2", "127.0.0.1"] if host == "cluster.test" else [host]
        return [found for address in addresses for found in resolve(address, *rest, **options)]

    with ExitStack() as sockets:
        if is_silent:
            # A full accept queue drops further connection requests.
            sockets.enter_context(socket.create_server(("127.0.0.2", port), backlog=0))
            sockets.enter_context(socket.create_connection(("127.0.0.2", port)))
        monkeypatch.setattr("socket.getaddrinfo", resolve_cluster)
        mock.url = f"http://cluster.test:{port}"
        mock.serve(ok(b"second"))
        assert mock.send().body == b"second"


@both_clients
def test_a_large_body_is_sent_whole(mock: Mock) -> None:
    mock.serve(b"", lambda peer: peer.sendall(ok(b"%r" % (peer.makefile("rb").read(len(LARGE)) == LARGE))))
    assert mock.send(LARGE).body == b"True"


@both_clients
def test_a_rejection_during_an_upload_is_read(mock: Mock) -> None:
    served = mock.serve(ok(b"too large").replace(b"200", b"413"))

    class Late(Source):
        def piece(self, offset: int) -> bytes:
            served.result()
            return super().piece(offset)

    assert mock.send(Late(BytesIO(LARGE[:500_000]))).status == 413


@both_clients
def test_a_shorter_timeout_applies_to_a_reused_connection(mock: Mock) -> None:
    served = mock.serve(ok(b"first"), until_closed)
    assert mock.send(timeout=10 * HANG_SECONDS).body == b"first"
    failure = mock.send(timeout=0.02)
    assert isinstance(failure, Failure) and failure.was_sent and "timed out" in failure.reason
    mock.result(asyncio.to_thread(served.result))


def test_a_cancelled_request_closes_its_connection(mock: Mock) -> None:
    loop = mock.runner.get_loop()
    tasks: list[asyncio.Task[object]] = []

    def cancel_the_next(peer: socket.socket) -> bytes:
        peer.recv(4096)
        loop.call_soon_threadsafe(tasks[0].cancel)
        return peer.recv(4096)

    served = mock.serve(ok(b"first"), cancel_the_next)
    assert mock.send().body == b"first"
    tasks.append(loop.create_task(mock.client._transport.send(mock.step())))
    mock.result(asyncio.wait(tasks))
    mock.serve(ok(b"third"))
    assert mock.send().body == b"third"
    assert served.result() == b""


def test_an_abandoned_stream_closes_its_connection(mock: Mock) -> None:
    served = mock.serve(b"HTTP/1.1 200 OK\r\nRaftd-Version: 0.12.0\r\n\r\n", until_closed)
    assert mock.result(Stream(mock.client._transport).open(mock.step())).status == 200
    mock.result(asyncio.to_thread(served.result))


def test_a_slow_consumer_gets_all_that_precedes_the_eof(mock: Mock, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftd._http.sockets_async.MAX_BUFFERED_BYTES", 1000)
    body = LARGE[:1_000_000]
    mock.serve(ok(body))

    async def consume() -> bytes:
        stream = Stream(mock.client._transport)
        await stream.open(mock.step())
        received = b""
        while part := await stream.receive():
            received += part
            for _ in range(20):
                await asyncio.sleep(0)
        return received

    assert mock.result(consume()) == body


@pytest.mark.parametrize("text", ["a\r\nIf-Match: *", "a\n", "a\rb", "a\x7f", "a\u010d\u010a"])
def test_text_cannot_break_out_of_its_place(node: Server, text: str) -> None:
    with Client(node.url) as client:
        with pytest.raises(ValueError, match="Content-Type"):
            client.heaps["typed"].write(b"", content_type=text)
        with pytest.raises(ValueError, match="percent-encoded"):
            client._transport.send(Send(Node(node.url), Request("test", "GET", f"/{text}"), HANG_SECONDS))
        client.put(text, "")
        assert text in [each.key for each in client.list(text)]


@both_clients
@pytest.mark.parametrize("is_stream", [False, True])
def test_one_failure_discards_all_idle_connections_to_that_address(mock: Mock, is_stream: bool) -> None:
    """A proxy has forgotten them, which shows only when they are used."""

    async def fill_pool() -> None:
        pool = mock.client._transport.pools.get()
        origin = endpoint_of(mock.url).origin
        for _ in range(3):
            connection = Mocked(origin=origin, is_stale=lambda: False, is_reusable=lambda: True)
            connection.send.side_effect = NetworkError("reset")
            pool.give_back(connection)
            connection.is_reusable = lambda: False

    mock.result(fill_pool())
    transport = mock.client._transport
    stream = Stream if isinstance(mock.client, AsyncClient) else BlockingStream
    assert isinstance(mock.result((stream(transport).open if is_stream else transport.send)(mock.step())), Failure)
    mock.serve(ok(b"new"))
    assert mock.send().body == b"new"


def test_closing_a_client_leaves_no_socket_to_the_garbage_collector(node: Any) -> None:
    program = """
import asyncio, gc, sys, raftd
async def main():
    async with raftd.AsyncClient(sys.argv[1], timeout=50) as client:
        await asyncio.gather(*map(client.get, "abc"))
with raftd.Client(sys.argv[1], timeout=50) as client:
    client.get("a")
asyncio.run(main())
gc.collect()
"""
    command = [sys.executable, "-W", "error::ResourceWarning", "-c", program, node.url]
    assert subprocess.run(command, capture_output=True, text=True, check=True).stderr == ""
