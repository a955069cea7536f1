"""Which requests nginx retries. The nodes are stubs, because a kill rarely falls within a request."""

from socketserver import BaseRequestHandler, TCPServer
from threading import Thread
from types import SimpleNamespace

import pytest
from testbed.client import Client
from testbed.nginx import Nginx
from testbed.node import Site
from testbed.ports import LOOPBACK, free_ports

OK = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
TURNS = 6
WRITES = [
    ("POST", "/mcp"),
    ("POST", "/v1/txn"),
    ("PUT", "/v1/kv/key"),
    ("DELETE", "/v1/kv/key"),
    ("PATCH", "/v1/heaps/heap/tags"),
]


@pytest.fixture
def stub(cleanup):
    """Starts a server that sends these bytes and disconnects. Returns its port and the list of its requests."""

    def start(response):
        requests = []

        class Handler(BaseRequestHandler):
            def handle(self):
                requests.append(self.request.recv(65536))
                self.request.sendall(response)

        server = cleanup.enter_context(TCPServer((LOOPBACK, 0), Handler))
        Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        cleanup.callback(server.shutdown)
        return server.server_address[1], requests

    return start


def nginx_before(folder, *ports):
    return Nginx(folder, [SimpleNamespace(site=Site(), client_port=port) for port in ports], is_untimed=True)


def status_of(nginx, method, path):
    with Client(nginx.port, timeout=30) as client:
        return client.request(method, path, b"{}").status


@pytest.mark.parametrize(("method", "path"), WRITES)
def test_a_write_that_a_node_has_received_is_not_retried(stub, tmp_path, method, path):
    good, answered = stub(OK)
    bad, dropped = stub(b"")
    with nginx_before(tmp_path, bad, good, good) as nginx:
        for _ in range(TURNS):
            answered.clear()
            outcome = status_of(nginx, method, path), len(answered), len(dropped)
            if outcome != (200, 1, 0):
                break
    assert outcome == (502, 0, 1)


def test_a_node_that_refuses_connections_is_skipped(stub, tmp_path):
    good, _ = stub(OK)
    with nginx_before(tmp_path, *free_ports(1), good, good) as nginx:
        assert [status_of(nginx, "POST", "/mcp") for _ in range(3)] == [200] * 3
