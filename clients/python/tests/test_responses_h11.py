"""Compares the parser of responses with h11, on generated responses that are split at every point."""

import re
from collections.abc import Iterator
from itertools import product
from random import Random
from typing import NamedTuple

import h11
import pytest
from raftd._http.network import NetworkError
from raftd._http.responses import ResponseParser

OK = b"HTTP/1.1 200 OK\r\n"
SIZED = OK + b"Content-Length: 2\r\n\r\nab"
CHUNKED = OK + b"Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n"
FRAMINGS = ["length", "chunks", "close"]
STATUSES = [200, 201, 204, 205, 304, 404, 503]
FIELDS = [
    b"ETag: 1",
    b"ETag:\t2 ",
    b"Raftd-Index:7",
    b"Vary:",
    b"Location: Content-Length: 1",
    b"X-Content-Length: 1",
    b"x_!~.: \xe9:A",
    b"Date: a\r\n\t b",
    b"Vary: a\r\n Connection: close",
    b"Connection: close",
    b"connection: a, CLOSE",
    b"Connection: keep-alive, closed",
]
BODY_PARTS = [b"a", b"\r", b"\n", b"\r\n", b"0\r\n\r\n", b"\0\xff", OK]
DEFECTS = [
    (rb"^HTTP/1\.\d ", [b"http/1.1 ", b"HTTP/1.1", b"HTTP/1.11 ", b"HTTP/1.x ", b" HTTP/1.1 ", b"HTTP/1.1  "]),
    (rb"(?<=^HTTP/1\.\d )\d+", [b"20", b"2000", b"2x0", b"+20", b"101"]),
    (rb"\n", [b"\nETag\r\n", b"\nETag : 1\r\n", b"\n: 1\r\n", b"\nRaftd-\xe9: 1\r\n", b"\nA(: 1\r\n"]),
    (rb"(?i)(?<=\ncontent-length: )", [b"+", b"-", b"0x", b"0_", b"0 ", b"99,", b"0\r\nContent-Length: "]),
    (rb"(?<=OK\r\nContent-Length: )\d+(?=\r\n\r\n)", [b"", b","]),
    (rb"(?<=chunked\r\n\r\n)", [b"+", b"-", b"0x", b"0_", b" ", b"g", b";", b"\r\n"]),
    (rb"(?=\r\n0+\r\n\r\n\Z)", [b"x", b"\r", b" "]),
]
"""A place in a response, and what makes the response malformed there."""


class Response(NamedTuple):
    status: int
    headers: dict[str, str]
    body: bytes
    needs_eof: bool
    allows_reuse: bool


def comparable(headers: dict[str, str]) -> dict[str, str]:
    """Without the fields that h11 normalizes. The body shows their effect."""
    return {name: value for name, value in headers.items() if name not in ("content-length", "transfer-encoding")}


def by_h11(method: str, data: bytes) -> Response | None:
    """None if it rejects the data, which the EOF follows."""
    connection = h11.Connection(h11.CLIENT)
    connection.send(h11.Request(method=method, target="/", headers=[("Host", "node")]))
    connection.send(h11.EndOfMessage())
    connection.receive_data(data)
    body = b""
    try:
        while not isinstance(event := connection.next_event(), h11.EndOfMessage):
            if event is h11.NEED_DATA:
                connection.receive_data(b"")
            elif isinstance(event, h11.Response):
                head = event
            elif isinstance(event, h11.Data):
                body += event.data
    except h11.RemoteProtocolError:
        return None
    headers = {name.decode(): value.decode("latin-1") for name, value in head.headers}
    excess, is_closed = connection.trailing_data
    allows_reuse = connection.their_state is h11.DONE and not excess and not is_closed
    return Response(head.status_code, comparable(headers), body, is_closed, allows_reuse)


def by_client(parser: ResponseParser, method: str, pieces: list[bytes]) -> Response | None:
    parser.expect(method)
    body = b""
    try:
        for piece in filter(None, pieces):
            parser.feed(piece)
            body += parser.take_body()
        if needs_eof := not parser.is_complete:
            parser.feed(b"")
    except NetworkError:
        return None
    assert parser.is_complete
    return Response(parser.status, comparable(dict(parser.headers)), body, needs_eof, parser.allows_reuse)


def splits(data: bytes) -> Iterator[list[bytes]]:
    yield from ([data[:point], data[point:]] for point in range(len(data)))
    yield [bytes([byte]) for byte in data]


def check(method: str, data: bytes, expected: Response | None) -> None:
    parser = ResponseParser()
    for pieces in splits(data):
        assert by_client(parser, method, pieces) == expected, (method, pieces)
        if not parser.allows_reuse:
            parser = ResponseParser()


def generate(random: Random, framing: str, method: str = "GET", status: int = 200) -> bytes:
    """A valid response."""

    def mostly(usual: bytes, *others: bytes) -> bytes:
        return usual if random.random() < 0.75 else random.choice(others)

    def fields(*required: bytes) -> bytes:
        lines = [*required, *random.choices(FIELDS, k=random.choice([0, 0, 1, 3]))]
        random.shuffle(lines)
        return b"".join(line + newline for line in [*lines, b""])

    def head(status: int, *required: bytes) -> bytes:
        version, reason = mostly(b"1.1", b"1.0", b"1.2"), mostly(b" OK", b"", b" ", b" a:\t\xe9")
        return b"HTTP/%b %d%b%b%b" % (version, status, reason, newline, fields(*required))

    def size_line(size: int) -> bytes:
        return mostly(b"%x", b"%X", b"00%x") % size + mostly(b"", b" \t", b";a", b';a="b;1"') + b"\r\n"

    newline = mostly(b"\r\n", b"\n")
    parts = [b"".join(random.choices(BODY_PARTS, k=random.randint(1, 4))) for _ in range(random.randrange(4))]
    body = b"".join(parts)
    required = []
    if framing == "length":
        length = mostly(b"N", b"0N").replace(b"N", b"%d" % len(body))
        required = [mostly(b"Content-Length: ", b"content-LENGTH:\t") + length]
    elif framing == "chunks":
        required = [mostly(b"Transfer-Encoding: chunked", b"transfer-encoding:Chunked ")]
        body = (
            b"".join(size_line(len(part)) + part + b"\r\n" for part in parts)
            + size_line(0)
            + re.sub(rb"\r\n[ \t]", b" ", fields())
        )
    interim = b"".join(map(head, random.sample([100, 103, 199], random.choice([0, 0, 0, 1, 2]))))
    return interim + head(status, *required) + (b"" if method == "HEAD" or status in (204, 304) else body)


def test_valid_responses(random: Random) -> None:
    for framing, method, status in product(FRAMINGS, ["GET", "PUT", "HEAD"], STATUSES + [200] * 10):
        data = generate(random, framing, method, status) + random.choice([b""] * 8 + [b"x", SIZED])
        assert (expected := by_h11(method, data)), data
        check(method, data, expected)


@pytest.mark.parametrize("field", FIELDS)
def test_each_field_in_the_response_of_a_node(field: bytes) -> None:
    data = SIZED.replace(OK, OK + field + b"\r\n")
    check("GET", data, by_h11("GET", data))


def test_truncated_responses(random: Random) -> None:
    for framing in FRAMINGS * 3:
        data = generate(random, framing)
        for end in range(1, len(data)):
            assert by_client(ResponseParser(), "GET", [data[:end]]) == by_h11("GET", data[:end]), data[:end]


@pytest.mark.parametrize(("place", "defects"), DEFECTS)
def test_malformed_responses(place: bytes, defects: list[bytes], random: Random) -> None:
    for defect in defects:
        outcomes = []
        for valid in [SIZED, CHUNKED, *(generate(random, framing) for framing in FRAMINGS)]:
            if (data := re.sub(place, defect, valid, count=1)) != valid:
                outcomes.append(by_h11("GET", data))
                if outcomes[-1] is None:
                    check("GET", data, None)
        assert None in outcomes, defect


def test_responses_with_a_random_edit(random: Random) -> None:
    """The two parsers tolerate different defects. If both accept a response, they agree, however it is split."""
    for framing in FRAMINGS * 30:
        valid = generate(random, framing)
        point = random.randrange(len(valid))
        byte = bytes([random.choice(b"\r\n\t :;,01aF\0\xff")])
        data = valid[:point] + random.choice([b"", byte, byte + valid[point : point + 1]]) + valid[point + 1 :]
        results = [by_client(ResponseParser(), "GET", pieces) for pieces in splits(data)]
        contents = {each and (each.status, each.body) for each in results}
        assert len(contents) == 1, data
        # With an invalid value, the chunks may stay in the body: test_responses.py covers that.
        if results[0] and (expected := by_h11("GET", data)) and not re.search(rb"(?i)chunked[ ]*[\t,]", data):
            assert contents == {(expected.status, expected.body)}, data


@pytest.mark.parametrize("version", [b"0.9", b"2.0"])
def test_only_the_client_rejects_another_major_version(version: bytes) -> None:
    data = SIZED.replace(b"1.1", version)
    assert by_h11("GET", data)
    check("GET", data, None)
