"""A web application's proxy: it serves the page, adds the token, and uses the first node that responds."""

import threading
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException, HTTPResponse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from testbed.node import Node
from testbed.ports import LOOPBACK, free_ports


class Application(ThreadingHTTPServer):
    def __init__(self, nodes: list[Node], token: str):
        super().__init__((LOOPBACK, *free_ports(1)), Handler)
        self.nodes = nodes
        self.token = token
        self.url = f"http://{LOOPBACK}:{self.server_port}"
        self.resumed: list[int] = []
        """The statuses of the requests with Last-Event-ID."""
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Application

    def do_GET(self) -> None:
        self.close_connection = True
        if not self.path.startswith("/stream"):
            self.begin(200, {"Content-Type": "text/html", "Cache-Control": "no-store"})
            self.wfile.write(Path(__file__).with_name("reply.html").read_bytes() if self.path == "/" else b"")
            return
        headers = {name: self.headers[name] for name in ("Accept", "Last-Event-ID") if name in self.headers}
        headers["Authorization"] = f"Bearer {self.server.token}"
        for node in self.server.nodes:
            with closing(HTTPConnection(LOOPBACK, node.client_port, 60)) as connection:
                try:
                    connection.request("GET", f"/v1/sessions/reply{self.path}", headers=headers)
                    response = connection.getresponse()
                except (OSError, HTTPException):
                    continue
                if "Last-Event-ID" in headers:
                    self.server.resumed.append(response.status)
                with suppress(OSError, HTTPException):
                    self.relay(response)
                return

    def begin(self, status: int, headers: dict[str, str]) -> None:
        self.send_response_only(status)
        for name, value in (headers | {"Connection": "close"}).items():
            self.send_header(name, value)
        self.end_headers()

    def relay(self, response: HTTPResponse) -> None:
        """A response that is cut off stays so."""
        self.begin(response.status, {name.title(): value for name, value in response.getheaders()})
        while True:
            piece = response.read1()
            self.wfile.write(b"%x\r\n%b\r\n" % (len(piece), piece) if response.chunked else piece)
            if not piece:
                return
