"""The parser of responses, fed at every split point."""

import sys

import pytest
from raftd._network import NetworkError
from raftd._responses import MAX_HEAD_BYTES, ResponseParser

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
        ("GET", SIZED.replace(b"Empty:", b"Connection: close") + b"ab", b"ab", False),
        ("GET", OK + b"\r\nab", b"ab", False),
        ("GET", SIZED + b"ab" + SIZED + b"cd", b"ab", False),
        ("GET", SIZED + b"abcd", b"ab", False),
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
        OK + b"Endless: " + b"x" * MAX_HEAD_BYTES,
    ],
    ids=["another protocol", "upgrade", "two lengths", "endless header"],
)
def test_an_invalid_response_is_an_error(data: bytes) -> None:
    with pytest.raises(NetworkError):
        ResponseParser().feed(data)


def test_no_python_code_runs_inside_the_parser() -> None:
    """A KeyboardInterrupt there would turn into a parse error."""
    events: list[str] = []
    response = ResponseParser()
    sys.setprofile(lambda frame, event, _: events.append(event))
    try:
        response._parser.feed_data(SIZED + b"ab")
    finally:
        sys.setprofile(None)
    assert "call" not in events
