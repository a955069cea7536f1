"""Uploads through deploy/nginx.conf."""

import socket
from dataclasses import replace

import pytest
from testbed.nginx import Nginx
from testbed.ports import LOOPBACK, free_ports
from testbed.support.callers import refusal
from testbed.support.heaps import MIB, Transfer, chunk_files, expect, get, noise, put
from testbed.support.waiting import eventually

pytestmark = pytest.mark.debian("nginx")


@pytest.fixture
def proxy_before(node, tmp_path, cleanup):
    """Starts an nginx that tries this port first, and then the node. Returns the node as seen through it."""

    def make(port):
        nginx = cleanup.enter_context(Nginx(tmp_path, [replace(node, client_port=port), node, node], is_untimed=True))
        return replace(node, client_port=nginx.port)

    return make


def test_a_large_upload_is_streamed_to_a_node_that_runs(node, proxy_before):
    proxy, data = proxy_before(*free_ports(1)), noise(1) * 8
    with Transfer.upload(proxy, "a%2Fb", len(data)) as upload:
        upload.send(data[:-1])
        eventually("a chunk before the body's end", lambda: chunk_files(node))
        upload.send(data[-1:])
        assert upload.answer().status == 201
    expect(proxy, "a%2Fb", data)


def test_a_body_of_unknown_length_and_an_early_refusal_pass(node, proxy_before):
    proxy, data = proxy_before(node.client_port), noise(1) * 8
    assert put(proxy, "h", iter([data])).status == 201
    assert refusal(put(proxy, "h", data, {"If-None-Match": "*"})) == (412, "precondition_failed")
    expect(node, "h", data)


@pytest.mark.parametrize(
    "rest",
    ["Content-Length: 1\r\n\r\nx", f"Content-Length: {MIB}\r\n\r\nx", "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n"],
)
def test_an_upload_that_was_sent_is_not_repeated(node, proxy_before, rest):
    with socket.create_server((LOOPBACK, 0)) as dying:
        dying.settimeout(30)
        with socket.create_connection((LOOPBACK, proxy_before(dying.getsockname()[1]).client_port), 30) as client:
            client.sendall(f"PUT /v1/heaps/h HTTP/1.1\r\nHost: {LOOPBACK}\r\n{rest}".encode())
            with dying.accept()[0] as connection:
                assert connection.recv(3) == b"PUT"
            assert client.recv(12) == b"HTTP/1.1 502"
    assert get(node, "h").status == 404
