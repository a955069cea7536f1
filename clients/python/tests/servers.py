"""Web servers on loopback that stand in for a proxy or a foreign service."""

from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from urllib.parse import urlsplit


@dataclass
class Request:
    method: str
    path: str
    headers: dict[str, str]
    """Names are in lower case."""
    body: bytes
    client_port: int


@dataclass
class Response:
    status: int
    headers: dict[str, str] = field(default_factory=dict)
    """Names are in lower case. Except for HEAD, Content-Length is set from the body."""
    body: bytes = b""


VERSION = {"raftd-version": "0.12.0"}
"""The header by which a mock passes for a node."""


def forward(request: Request, url: str) -> Response:
    """It drops the tag of the members, so that no fetch in the background gets among the requests of a test."""
    with closing(HTTPConnection(urlsplit(url).netloc, timeout=60)) as connection:
        connection.request(request.method, request.path, request.body or None, request.headers)
        response = connection.getresponse()
        headers = {name.lower(): text for name, text in response.getheaders() if name.lower() != "raftd-members"}
        return Response(response.status, headers, response.read())


class _Server(ThreadingHTTPServer):
    request_queue_size = 256

    def handle_error(self, *_: object) -> None:
        """Clients disconnect on purpose."""


@contextmanager
def serving(respond: Callable[[Request], Response]) -> Iterator[str]:
    """Yields the address of the server."""

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def do_GET(self) -> None:
            headers = {name.lower(): text for name, text in self.headers.items()}
            size = int(headers.get("content-length", 0))
            body = self.rfile.read(size)
            if len(body) < size:
                raise ConnectionResetError
            response = respond(Request(self.command, self.path, headers, body, self.client_address[1]))
            length = {} if self.command == "HEAD" else {"content-length": str(len(response.body))}
            self.send_response_only(response.status)
            for name, text in (response.headers | length).items():
                self.send_header(name, text)
            self.end_headers()
            if self.command != "HEAD":
                self.wfile.write(response.body)

        do_HEAD = do_PUT = do_POST = do_PATCH = do_DELETE = do_GET

    with _Server(("127.0.0.1", 0), Handler) as server:
        Thread(target=server.serve_forever, args=(0.005,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
