"""Values that real transcripts contain, and that are hard to store."""

from base64 import b64encode
from random import Random
from typing import Any


def nested(depth: int) -> Any:
    value: Any = "core"
    for level in range(depth):
        value = {"in": value} if level % 2 else [value]
    return value


def hard_values() -> dict[str, Any]:
    """They compare with `==`."""
    return {
        "tool result": 'a "line" of\toutput, é€😀\\\n' * 175_000,
        "image": "data:image/png;base64," + b64encode(Random(1).randbytes(3_000_000)).decode(),
        "lone surrogates": {"cut \ud83d": ["\ude00 and \\\ud83d", "é😀"]},
        "controls": "\0\x1b\x7f\u2028\uffff",
        "integers": [2**53 + 1, -(2**64), 10**400],
        "huge integer": [10**5000, -(10**5000)],
        "floats": [0.1, 1e-320, 1.7976931348623157e308, 1.0],
        "infinity": [float("inf"), float("-inf")],
        "many values": [0] * 1_100_000,
        "empty": [{}, [], "", None, {"": False}],
        **{f"depth {depth}": nested(depth) for depth in (46, 47, 48, 49, 300)},
    }
