"""A digest in a trailer is rejected, since the node would not verify it."""

from contextlib import closing
from http.client import HTTPConnection

import pytest
from testbed.support.heaps import repr_digest
from testbed.support.http2 import Multiplexer


def send_chunked(node, path, body, trailer):
    with closing(HTTPConnection("127.0.0.1", node.client_port, timeout=90)) as connection:
        chunks = b"%x\r\n%s\r\n0\r\nX-First: 1\r\n%s: %s\r\n\r\n" % (len(body), body, *map(str.encode, trailer))
        connection.request("PUT", path, chunks, {"Transfer-Encoding": "chunked"})
        response = connection.getresponse()
        return response.status, response.read()


def send_frames(node, path, body, trailer, fields=()):
    with closing(Multiplexer(node)) as channel:
        stream = channel.open("PUT", path, fields, ends=False)
        channel.send(stream, body, ends=False)
        channel.http2.send_headers(stream, [(trailer[0].lower(), trailer[1])], end_stream=True)
        channel.socket.sendall(channel.http2.data_to_send())
        return channel.answer(stream)


def send_frames_with_length(node, path, body, trailer):
    return send_frames(node, path, body, trailer, [("content-length", str(len(body)))])


@pytest.mark.parametrize("send", [send_chunked, send_frames, send_frames_with_length])
def test_only_a_digest_among_the_trailers_rejects_a_write(node, send):
    for path, size in ("/v1/kv/key", 5), ("/v1/heaps/small", 5), ("/v1/heaps/large", 3 << 20):
        for name in "Content-Digest", "repr-DIGEST":
            status, response = send(node, path, bytes(size), (name, repr_digest(b"other")))
            assert status == 400 and b"invalid_digest" in response
            assert node.get(path).status == 404
        assert send(node, path, bytes(size), ("Server-Timing", "total;dur=1"))[0] == 201
