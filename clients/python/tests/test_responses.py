"""The parser of responses, fed at every split point."""

import gzip

import pytest
from raftd._http.encodings import check_streamable, decoded
from raftd._http.network import NetworkError
from raftd._http.responses import MAX_HEAD_BYTES, ResponseParser

OK = b"HTTP/1.1 200 OK\r\nETag: 1 \r\nEmpty:\r\n"
SIZED = OK + b"Content-Length: 2\r\n\r\n"
CHUNKED = OK + b"Transfer-Encoding: chunked\r\n\r\n"
INTERIM = b"".join(b"HTTP/1.1 %d Wait\r\nLink: a\r\n\r\n" % status for status in (100, 103, 199))


@pytest.mark.parametrize(
    ("method", "data", "body", "allows_reuse"),
    [
        ("GET", SIZED + b"ab", b"ab", True),
        ("GET", INTERIM + SIZED + b"ab", b"ab", True),
        ("GET", CHUNKED + b"1\r\na\r\n1;x=y\r\nb\r\n0\r\nETag: 2\r\n\r\n", b"ab", True),
        ("GET", SIZED.replace(b"200", b"204"), b"", True),
        ("GET", SIZED.replace(b"1.1", b"1.0") + b"ab", b"ab", False),
        ("GET", OK + b"\r\nab", b"ab", False),
        ("GET", SIZED + b"ab" + SIZED + b"cd", b"ab", False),
        ("GET", SIZED + b"abcd", b"ab", False),
        ("GET", SIZED.replace(b"1.1", b"1.2") + b"ab", b"ab", True),
        ("GET", SIZED.replace(b" OK", b"") + b"ab", b"ab", True),
        ("GET", b"\r\n" + SIZED.replace(b"\r", b"") + b"ab", b"ab", True),
        ("GET", SIZED.replace(b": ", b":\r\n\t ") + b"ab", b"ab", True),
        ("GET", SIZED.replace(b"Empty:", b"Empty: \xe9\r\n Content-Length: 1") + b"ab", b"ab", True),
        ("GET", SIZED.replace(b"Empty:", b"Connection: Close\r\nConnection: x") + b"ab", b"ab", False),
        ("GET", CHUNKED.replace(b"chunked", b", Chunked ") + b"2\r\nab\r\n0\r\n\r\n", b"ab", True),
        ("GET", CHUNKED + b'02 ;x="y"\r\nab\r\n00 \r\nA: b\r\n\r\n', b"ab", True),
        ("GET", CHUNKED.replace(b"Empty:", b"Content-Length: 1") + b"2\r\nab\r\n0\r\n\r\n", b"ab", False),
        ("HEAD", SIZED, b"", True),
        ("HEAD", INTERIM + CHUNKED, b"", True),
        ("HEAD", SIZED + b"ab", b"", False),
    ],
)
def test_framing(method: str, data: bytes, body: bytes, allows_reuse: bool) -> None:
    response = ResponseParser()
    for split in range(1, len(data)):
        response = response if allows_reuse else ResponseParser()
        response.expect(method)
        response.feed(data[:split])
        response.feed(data[split:])
        if not response.is_complete:
            response.feed(b"")
        assert response.status in (200, 204) and response.headers["etag"] == "1" and "link" not in response.headers
        assert (response.is_complete, response.take_body(), response.allows_reuse) == (True, body, allows_reuse)


@pytest.mark.parametrize("data", [INTERIM + SIZED + b"ab", CHUNKED + b"2\r\nab\r\n0\r\n\r\n"])
def test_a_truncated_response_is_an_error(data: bytes) -> None:
    for end in range(1, len(data)):
        response = ResponseParser()
        response.feed(data[:end])
        with pytest.raises(NetworkError, match="disconnected"):
            response.feed(b"")


@pytest.mark.parametrize(
    "data",
    [
        b"SSH-2.0\r\n",
        b"HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: h2c\r\n\r\n",
        OK + b"Content-Length: 1\r\nContent-Length: 2\r\n\r\n",
        OK + b"Content-Length: 2, 2\r\n\r\nab",
        OK + b"Content-Length : 2\r\n\r\nab",
        SIZED.replace(b"200", b"099"),
        OK + b"Content-Length: +2\r\n\r\nab",
        OK + b"Content-Length:\r\n\r\nab",
        OK + b"Transfer-Encoding : chunked\r\n\r\n",
        CHUNKED + b"-1\r\n",
        CHUNKED + b"1\r\nab\r\n",
        CHUNKED + b"1;" + b"x" * MAX_HEAD_BYTES,
        CHUNKED + b"0\r\nTrailer: " + b"x" * MAX_HEAD_BYTES,
        OK + b"Endless: " + b"x" * MAX_HEAD_BYTES,
        OK + b"Long: " + b"x" * MAX_HEAD_BYTES + b"\r\n\r\n",
    ],
    ids=lambda data: repr(data[-40:]),
)
def test_an_invalid_response_is_an_error(data: bytes) -> None:
    with pytest.raises(NetworkError):
        ResponseParser().feed(data)


def test_transfer_codings_are_decoded_or_rejected() -> None:
    def body_of(fields: bytes, body: bytes) -> bytes:
        response = ResponseParser()
        response.feed(OK + fields + b"\r\n\r\n" + body)
        if not response.is_complete:
            response.feed(b"")
        return decoded(response.codings, response.take_body())

    packed = gzip.compress(b"ab")
    chunks = b"%x\r\n%b\r\n0\r\n\r\n" % (len(packed), packed)
    assert body_of(b"Transfer-Encoding: gzip, chunked", chunks) == b"ab"
    assert body_of(b"Transfer-Encoding: gzip\r\nTransfer-Encoding: chunked", chunks) == b"ab"
    assert body_of(b"Content-Encoding: gzip\r\nTransfer-Encoding: gzip", gzip.compress(packed)) == b"ab"
    for coding, body in [(b"gzip", packed[:-1]), (b"compress, chunked", chunks), (b"chunked, identity", chunks)]:
        with pytest.raises(NetworkError, match="cannot decode"):
            body_of(b"Transfer-Encoding: " + coding, body)


@pytest.mark.parametrize("coding", [b"chunked\t", b"chunked,"])
def test_chunks_that_httptools_leaves_in_the_body_are_not_streamed(coding: bytes) -> None:
    response = ResponseParser()
    response.feed(CHUNKED.replace(b"chunked", coding) + b"2\r\nab\r\n")
    if response.take_body() != b"ab":
        with pytest.raises(NetworkError, match="cannot decode"):
            check_streamable(response.codings)
