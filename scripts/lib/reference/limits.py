"""Turns a template's reference to a Swift constant into text with a unit.

size: Key.maximumCount               an expression over named constants
count: OpenCalls ~ .streams: (#,     the expression that OpenCalls.swift has in place of the #
"""

from collections.abc import Callable

from .swift import SwiftSources

DAY = 86_400_000
SIZES = [(1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB"), (1, "bytes")]
TIMES = [(365 * DAY, "years"), (DAY, "days"), (3_600_000, "h"), (60_000, "min"), (1000, "s"), (1, "ms")]


def scaled(number: int, units: list[tuple[int, str]]) -> str:
    """In the largest unit that gives a whole number."""
    factor, unit = next((factor, unit) for factor, unit in units if number % factor == 0)
    if number == factor and unit in ("bytes", "days", "years"):
        unit = unit[:-1]
    return f"{number // factor:,} {unit}"


UNITS: dict[str, Callable[[int], str]] = {
    "count": lambda number: f"{number:,}",
    "bytes": lambda number: f"{number:,} bytes",
    "size": lambda number: scaled(number, SIZES),
    "ms": lambda number: scaled(number, TIMES),
    "seconds": lambda number: scaled(number * 1000, TIMES),
    "share": lambda divisor: {2: "half", 4: "a quarter"}.get(divisor, f"1/{divisor}"),
}


def limit(sources: SwiftSources, unit: str, reference: str) -> str:
    owner, is_fragment, fragment = reference.partition(" ~ ")
    value = sources.value_in(owner, fragment) if is_fragment else sources.value(reference)
    return " to ".join(map(UNITS[unit], value if isinstance(value, tuple) else [value]))
