"""Describes bytes as ranges of earlier values and new bytes, and rebuilds them. It knows no serialization format."""

from bisect import bisect_right
from collections.abc import Callable, Mapping, Sequence
from itertools import accumulate

Range = Sequence[int]
"""The number of a source, an offset in it, and a length."""

LITERAL = 0
"""The source that stands for the delta's own bytes."""
SHORTEST_COPY = 256
"""Shorter matches are mostly the field names of a message. They would fragment the value, and slow down reads."""
NEEDLE = 64
FIRST_PROBE = 16
"""It skips the length with which a serialized list begins."""
NEARBY = 4096
"""The bytes after the expected offset that are always searched."""
SEARCH_EFFORT = 64
"""The bytes of the sources that may be searched elsewhere, for each byte of the target."""


def difference(target: bytes, sources: Mapping[int, bytes]) -> tuple[list[Range], bytes]:
    """The ranges that make up the target, and their literal bytes. Earlier sources are preferred."""
    ranges: list[Range] = []
    literal = bytearray()
    ends = dict.fromkeys(sources, 0)
    effort = SEARCH_EFFORT * len(target)
    done = 0
    probe = FIRST_PROBE

    def add_literal(end: int) -> None:
        if end > done:
            ranges.append((LITERAL, len(literal), end - done))
            literal.extend(target[done:end])

    while probe + NEEDLE <= len(target):
        needle = target[probe : probe + NEEDLE]
        for number, source in sources.items():
            start = ends[number]
            end = start + probe - done + NEARBY
            offset = source.find(needle, start, end)
            is_partial = start > 0 or end < len(source)
            if offset < 0 and is_partial and effort >= len(source):
                offset = source.find(needle)
                effort -= len(source) if offset < 0 else offset
            if offset < 0:
                continue
            before, after = _common(target, probe, done, source, offset)
            if before + after >= SHORTEST_COPY:
                add_literal(probe - before)
                ranges.append((number, offset - before, before + after))
                ends[number] = offset + after
                done = probe + after
                probe = done + FIRST_PROBE
                break
        else:
            # A match is extended backwards, so growing steps lose only what is small beside the new bytes.
            probe += max(SHORTEST_COPY // 2, (probe - done) // 2)
    add_literal(len(target))
    return ranges, bytes(literal)


def rebuild(
    number: int,
    size: int,
    delta_of: Callable[[int], tuple[Sequence[Range], bytes]],
    ranges_of: Callable[[int], Sequence[Range]] | None = None,
) -> bytes:
    """Follows ranges backwards, without building the values between. A value without ranges is its literal bytes.
    With `ranges_of`, it calls `delta_of` only for values that contribute bytes. Raises LookupError if a range does not
    exist."""
    result = bytearray(size)
    wanted = {number: [(0, size, 0)]}
    while wanted:
        number = max(wanted)
        if not (ranges := ranges_of(number) if ranges_of else delta_of(number)[0]):
            literal = delta_of(number)[1]
            for start, length, destination in wanted.pop(number):
                result[destination : destination + length] = literal[start : start + length]
            continue
        literal = b""
        starts = [0, *accumulate([each[2] for each in ranges])]
        for start, length, destination in wanted.pop(number):
            index = bisect_right(starts, start) - 1
            while length > 0:
                source, offset, _ = ranges[index]
                offset += start - starts[index]
                index += 1
                count = min(length, starts[index] - start)
                if source == LITERAL:
                    literal = literal or delta_of(number)[1]
                    result[destination : destination + count] = literal[offset : offset + count]
                elif source < number:
                    wanted.setdefault(source, []).append((offset, count, destination))
                else:
                    raise LookupError(f"value {number} refers to the later value {source}")
                start += count
                destination += count
                length -= count
    return bytes(result)


def _common(target: bytes, probe: int, floor: int, source: bytes, offset: int) -> tuple[int, int]:
    """How many bytes are equal before the two positions, down to `floor` in the target, and from them on."""
    most = min(probe - floor, offset)
    before = _shared(target[probe - most : probe][::-1], source[offset - most : offset][::-1])
    return before, _shared(memoryview(target)[probe:], source, offset)


def _shared(target: bytes | memoryview, source: bytes, offset: int = 0) -> int:
    """The length of the prefix of the target that the source has at this offset, by exponential search."""
    limit = min(len(target), len(source) - offset)
    if source.startswith(target[:limit], offset):
        return limit
    known = 0
    more = SHORTEST_COPY
    while source.startswith(target[known : known + more], offset + known):
        known += more
        more *= 2
    while more := more // 2:
        if source.startswith(target[known : known + more], offset + known):
            known += more
    return known
