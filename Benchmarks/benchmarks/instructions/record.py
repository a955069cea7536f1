"""Measured counts per request against recorded ones.

A figure is named `REQUEST, NODE` for instructions, and `REQUEST, NODE, allocations` for heap allocations.
"""

from testbed.figures import table
from testbed.programs import REPOSITORY

Figures = dict[str, float]

RECORD = REPOSITORY / "docs" / "benchmarks" / "instructions.json"
ALLOCATIONS = ", allocations"
GROWTH = 1.1
ALLOCATION_NOISE = 0.5
"""The growth that is always tolerated. With few allocations per request, the work per batch can exceed a tenth."""


def limit(name: str, recorded: float) -> float:
    """The largest count that passes."""
    return max(GROWTH * recorded, recorded + ALLOCATION_NOISE if name.endswith(ALLOCATIONS) else 0)


def grown(counted: Figures, recorded: Figures) -> list[str]:
    return [name for name, count in counted.items() if name in recorded and count > limit(name, recorded[name])]


def missing(counted: Figures, recorded: Figures) -> list[str]:
    return [name for name in counted if name not in recorded]


def lowest(counted: Figures, recorded: Figures) -> Figures:
    """The record, with the counts that it lacks or that are lower."""
    return recorded | {name: min(count, recorded.get(name, count)) for name, count in counted.items()}


def comparison(counted: Figures, recorded: Figures) -> str:
    rows = [["request", "node", "instructions", "recorded", "allocations", "recorded"]]
    for name in counted:
        if not name.endswith(ALLOCATIONS):
            numbers = [figures.get(key) for key in (name, name + ALLOCATIONS) for figures in (counted, recorded)]
            rows.append([*name.split(", "), *("-" if number is None else f"{number:,}" for number in numbers)])
    return table(rows)
