"""A node that accepts a watch, and ends it each time."""

from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

import pytest
from raftd import Client, __version__


class EndingNode(ThreadingHTTPServer):
    was_asked = False


class EmptyStream(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        assert isinstance(self.server, EndingNode)
        self.server.was_asked = True
        self.send_response(200)
        self.send_header("Raftd-Version", __version__)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        """Tests are quiet."""


@pytest.fixture
def ending_node() -> Iterator[EndingNode]:
    with EndingNode(("127.0.0.1", 0), EmptyStream) as node:
        thread = Thread(target=node.serve_forever)
        thread.start()
        yield node
        node.shutdown()
        thread.join()


def test_a_watch_leaves_it(ending_node: EndingNode, urls: list[str]) -> None:
    # Each client begins with a node at random.
    while not ending_node.was_asked:
        with Client(f"http://127.0.0.1:{ending_node.server_port}", urls[0]) as client, client.watch("left/") as changes:
            with Client(*urls) as writer:
                writer.put("left/a", "value")
            assert next(changes).value == b"value"
