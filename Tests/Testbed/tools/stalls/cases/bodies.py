"""JSON bodies that are expensive to parse, sent to each kind of parser."""

from dataclasses import replace

from ..case import Bench, case
from ..outcomes import OK, OVERLOADED, TOO_MANY_VALUES
from ..state import MIB
from ..wire import mcp
from ..wire.http import delete, encode, with_json

BODY_BYTES = 2 * MIB + (64 << 10)
"""The limit, less some room for the envelope."""
MOST_VALUES = 32_000
"""The same."""
ENTRY_TOO_LARGE = "entry .* bytes.*--max-value-size"
PLACE = "<payload>"


def array(element: bytes, count: int) -> bytes:
    return b"[%b]" % b",".join([element] * count)


def members(count: int, stem: bytes = b"") -> bytes:
    return b"{%b}" % b",".join(b'"%b%x":0' % (stem, at) for at in range(count))


async def send(bench: Bench, payload: bytes, expected: str = OK, at_gateway: str | None = None) -> None:
    """The payload is the metadata of a session entry over REST and MCP, and an unknown field for the gateway."""
    entry = {"code": "", "output_heap": "h", "meta": {"data": PLACE}}
    envelopes = [
        (with_json("POST", f"/v1/sessions/{bench.name}/entries", entry), expected),
        (mcp.request(mcp.tool("append_session_entry", session=bench.name, **entry)), expected),
        (with_json("POST", "/v3/kv/range", {"key": "AA==", "data": PLACE}), at_gateway or expected),
    ]
    for envelope, outcome in envelopes:
        request = replace(envelope, body=envelope.body.replace(encode(PLACE), payload))
        await bench.client.http([request] * (4 if bench.scale.is_short else 8), outcome, OVERLOADED)
    await bench.client.one(delete(f"/v1/sessions/{bench.name}"))


@case()
async def too_many_values(bench: Bench, _: int) -> None:
    """Bodies of the largest size."""
    payloads = [array(element, BODY_BYTES // (len(element) + 1)) for element in (b"0", b"{}", b'""', b"1.5e-300")]
    for payload in *payloads, members(BODY_BYTES // 10):
        await send(bench, payload, ENTRY_TOO_LARGE, at_gateway=TOO_MANY_VALUES)


@case(sizes=(500_000, 500_000), grows=True)
async def largest_entry(bench: Bench, count: int) -> None:
    """The most values that fit into a session entry."""
    await send(bench, array(b"0", count), OK, at_gateway=TOO_MANY_VALUES)


@case(sizes=(MOST_VALUES, MOST_VALUES), grows=True)
async def tiny_values(bench: Bench, count: int) -> None:
    await send(bench, array(b"[]", count))


@case(sizes=(MOST_VALUES, MOST_VALUES), grows=True)
async def floats(bench: Bench, count: int) -> None:
    """Close to the smallest normal number, where correct rounding is slowest."""
    await send(bench, array(b"2.2250738585072011360574e-308", count))


@case(sizes=(1_000_000, 1_000_000), grows=True)
async def long_number(bench: Bench, count: int) -> None:
    await send(bench, b"0." + b"7" * count)


@case(sizes=(MOST_VALUES, MOST_VALUES), grows=True)
async def object_keys(bench: Bench, count: int) -> None:
    """Keys that are not ASCII are expensive to compare and to hash as Unicode text."""
    await send(bench, members(count // 2, "e\u0301".encode() * 16))
    await send(bench, members(count))


@case(sizes=(170_000, 170_000), grows=True)
async def escapes(bench: Bench, count: int) -> None:
    await send(bench, b'"%b"' % (rb"\ud83d\ude00" * count))
    await send(bench, b'"%b"' % (rb"\u0001" * count))


@case(sizes=(500, 500), grows=True)
async def deepest_nesting(bench: Bench, count: int) -> None:
    await send(bench, array(b"[" * 56 + b"]" * 56, count))


@case()
async def whitespace(bench: Bench, _: int) -> None:
    await send(bench, b" " * BODY_BYTES + b"0")
