"""Numbers as people read them."""

import math
from collections.abc import Sequence


def percentile(values: Sequence[float], fraction: float) -> float:
    """The smallest value that at least `fraction` of all do not exceed."""
    ordered = sorted(values)
    return ordered[max(0, math.ceil(fraction * len(ordered)) - 1)]


def median(values: Sequence[float]) -> float:
    return percentile(values, 0.5)


def table(rows: list[list[str]]) -> str:
    """Right-aligned columns; the first row is the head."""
    widths = [max(len(row[column]) for row in rows) for column in range(len(rows[0]))]
    return "\n".join("  ".join(cell.rjust(width) for cell, width in zip(row, widths, strict=True)) for row in rows)


def markdown_row(*cells: str) -> str:
    return f"| {' | '.join(cells)} |"


def markdown_head(title: str, *columns: str) -> str:
    """All columns but the first are right-aligned."""
    return f"\n{title}:\n\n{markdown_row(*columns)}\n| --- |{' ---: |' * (len(columns) - 1)}"
