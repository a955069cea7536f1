"""HPACK (RFC 7541) without a dynamic table: enough to send gRPC calls and to read their status."""

from collections.abc import Iterator
from functools import lru_cache

# The Huffman code of appendix B is canonical, so the symbols of each length define it. gRPC's headers are printable.
SYMBOLS_BY_LENGTH = {
    5: "012aceiost",
    6: " %-./3456789=A_bdfghlmnpru",
    7: ":BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz",
    8: "&*,;XZ",
    10: '!"()?',
    11: "'+|",
    12: "#>",
    13: "\0$@[]~",
    14: "^}",
    15: "<`{",
    19: "\\",
}


def _codes() -> Iterator[tuple[str, str]]:
    code = 0
    for length in range(1, max(SYMBOLS_BY_LENGTH) + 1):
        code <<= 1
        for symbol in SYMBOLS_BY_LENGTH.get(length, ""):
            yield f"{code:0{length}b}", symbol
            code += 1


SYMBOLS = dict(_codes())


@lru_cache(maxsize=256)
def encode(fields: tuple[tuple[str, str], ...]) -> bytes:
    """Each name and value must be shorter than 127 bytes."""
    return b"".join(b"\0%c%b%c%b" % (len(name), name.encode(), len(text), text.encode()) for name, text in fields)


@lru_cache(maxsize=256)
def decode(block: bytes) -> dict[str, str]:
    """The fields with literal names. gRPC's are among them, since the static table has none of these."""
    rest = iter(block)
    fields = {}
    for first in rest:
        if first & 0x80:
            _integer(first, 0x7F, rest)
        elif first & 0x60 == 0x20:
            _integer(first, 0x1F, rest)
        elif _integer(first, 0x3F if first & 0x40 else 0x0F, rest):
            _text(rest)
        else:
            name = _text(rest)
            fields[name] = _text(rest)
    return fields


def _integer(first: int, mask: int, rest: Iterator[int]) -> int:
    value = first & mask
    if value == mask:
        for place, byte in enumerate(rest):
            value += (byte & 0x7F) << 7 * place
            if byte < 0x80:
                break
    return value


def _text(rest: Iterator[int]) -> str:
    first = next(rest)
    data = bytes(next(rest) for _ in range(_integer(first, 0x7F, rest)))
    if first < 0x80:
        return data.decode()
    text = code = ""
    for bit in "".join(f"{byte:08b}" for byte in data):
        code += bit
        if code in SYMBOLS:
            text += SYMBOLS[code]
            code = ""
    return text
