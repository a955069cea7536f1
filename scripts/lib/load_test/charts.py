"""Line charts as inline SVG. The report's style sheet colours them.

Horizontal positions are percentages, so that a chart fits any width while its text keeps its size."""

import math
from collections.abc import Sequence
from dataclasses import dataclass

HEIGHT = 314
LEFT = 62
"""The margin that the style sheet must leave for the labels of the y axis."""
TOP = 44
BOTTOM = HEIGHT - 46
MAX_TICK_LABELS = 7
MAX_DOTS = 30
MIN_BAND_PERCENT = 0.3
"""Keeps a short range visible."""
ROW_HEIGHT = 16
FLAG_ROWS = 5
CHARACTER_PERCENT = 1.15
"""The width of a character in the narrowest chart in which the style sheet shows the labels of flags."""


@dataclass(frozen=True)
class Axis:
    title: str
    ticks: list[float]
    is_logarithmic: bool = False

    @classmethod
    def linear(cls, title: str, highest: float) -> "Axis":
        """From zero, in at most six round intervals."""
        highest = max(highest, 1)
        unit = 10 ** math.floor(math.log10(highest / 6))
        interval = next(unit * factor for factor in (1, 2, 5, 10) if unit * factor * 6 >= highest)
        return cls(title, [interval * number for number in range(math.ceil(highest / interval) + 1)])

    @classmethod
    def logarithmic(cls, title: str, values: list[float]) -> "Axis":
        """The powers of ten around positive values."""
        powers = range(math.floor(math.log10(min(values))), math.floor(math.log10(max(values))) + 2)
        return cls(f"{title}, log scale", [10.0**power for power in powers], is_logarithmic=True)

    def place(self, value: float, start: float, end: float) -> float:
        """The value's coordinate, if the axis is drawn from `start` to `end`."""
        low, high, at = (math.log(x) if self.is_logarithmic else x for x in (self.ticks[0], self.ticks[-1], value))
        return round(start + (end - start) * ((at - low) / (high - low) if high > low else 0.5), 2)


@dataclass(frozen=True)
class Line:
    name: str
    style: str
    """A CSS class. The style `guide` has no dots."""
    points: list[tuple[float, float]]


@dataclass(frozen=True)
class Mark:
    """A shaded range of x, which the legend names, or without `end` a labelled vertical line."""

    name: str
    style: str
    """The CSS class of a range, or the text anchor of a line's label."""
    start: float
    end: float | None = None


@dataclass(frozen=True)
class Flag:
    """A vertical line among any number of others. Its label is omitted if there is no space for it."""

    label: str
    style: str
    """A CSS class."""
    legend: str
    """The name of all flags of this style."""
    at: float


def chart(
    title: str,
    x: Axis,
    y: Axis,
    lines: list[Line],
    marks: Sequence[Mark] = (),
    columns: int = 1,
    flags: Sequence[Flag] = (),
) -> str:
    """`columns` is the width in the report's grid."""
    parts = []
    legend = [f'<span class="{line.style}">{line.name}</span>' for line in lines]
    for mark in marks:
        if mark.end is not None:
            start = x.place(mark.start, 0, 100)
            width = max(MIN_BAND_PERCENT, x.place(mark.end, 0, 100) - start)
            box = f'x="{start}%" width="{width:.2f}%" y="{TOP}" height="{BOTTOM - TOP}"'
            parts.append(f'<rect class="band {mark.style}" {box}/>')
            legend.append(f'<span class="band {mark.style}">{mark.name}</span>')
    parts += _events([mark for mark in marks if mark.end is None], x) + _axes(x, y)
    for line in lines:
        parts += _line(line, x, y)
    drawn, rows = _flags(flags, x)
    parts += drawn
    legend += [f'<span class="{flag.style}">{flag.legend}</span>' for flag in flags]
    headroom = f' style="--headroom: {ROW_HEIGHT * (rows - 2)}px"' if rows > 2 else ""
    return (
        f'<figure class="columns-{columns}"><figcaption><h2>{title}</h2>{"".join(dict.fromkeys(legend))}</figcaption>'
        f'<svg width="100%" height="{HEIGHT}" role="img" aria-label="{title}"{headroom}>{"".join(parts)}</svg></figure>'
    )


def _flags(flags: Sequence[Flag], x: Axis) -> tuple[list[str], int]:
    """Puts each label into the lowest row with space beside its line. Also returns the number of rows in use."""
    lines, labels = [], []
    taken: list[tuple[int, float, float]] = []
    for flag in flags:
        at = x.place(flag.at, 0, 100)
        width = CHARACTER_PERCENT * (len(flag.label) + 1)
        line = f'<line x1="{at}%" x2="{at}%" y1="{TOP}" y2="{BOTTOM}"/>'
        places = [(row, *side) for row in range(FLAG_ROWS) for side in [(at - width, at), (at, at + width)]]
        for row, left, right in places:
            is_free = all(row != other or right <= start or end <= left for other, start, end in taken)
            if is_free and left >= 0 and right <= 100:
                taken.append((row, left, right))
                baseline = TOP - 12 - ROW_HEIGHT * row
                side = 'dx="4"' if left == at else 'dx="-4" text-anchor="end"'
                line += f'<line class="pole" x1="{at}%" x2="{at}%" y1="{baseline - 10}" y2="{TOP}"/>'
                labels.append(f'<text class="flag {flag.style}" x="{at}%" y="{baseline}" {side}>{flag.label}</text>')
                break
        lines.append(f'<g class="flag {flag.style}">{line}</g>')
    return lines + labels, max((row + 1 for row, _, _ in taken), default=0)


def _events(marks: list[Mark], x: Axis) -> list[str]:
    """The labels alternate between two rows, so that neighbours do not overlap in a narrow chart."""
    parts = []
    for number, mark in enumerate(marks):
        at = f"{x.place(mark.start, 0, 100)}%"
        baseline = TOP - 12 - ROW_HEIGHT * (number % 2)
        indent = {"start": 5, "middle": 0, "end": -5}[mark.style]
        top = baseline - 10 if indent else baseline + 4
        parts.append(f'<line class="event" x1="{at}" x2="{at}" y1="{top}" y2="{BOTTOM}"/>')
        parts.append(_text(at, baseline, mark.name, mark.style, indent))
    return parts


def _axes(x: Axis, y: Axis) -> list[str]:
    parts = []
    for tick in y.ticks:
        at = y.place(tick, BOTTOM, TOP)
        parts += [f'<line class="grid" x2="100%" y1="{at}" y2="{at}"/>', _text(-8, at + 4, _short(tick), "end")]
    for tick in x.ticks[:: math.ceil(len(x.ticks) / MAX_TICK_LABELS)]:
        parts.append(_text(f"{x.place(tick, 0, 100)}%", BOTTOM + 18, _short(tick)))
    parts.append(_text("50%", HEIGHT - 6, x.title))
    parts.append(f'<g transform="rotate(-90)">{_text(-(TOP + BOTTOM) / 2, 14 - LEFT, y.title)}</g>')
    return parts


def _line(line: Line, x: Axis, y: Axis) -> list[str]:
    points = [(x.place(a, 0, 100), y.place(b, BOTTOM, TOP)) for a, b in line.points]
    polyline = f'<polyline class="{line.style}" points="{" ".join(f"{a},{b}" for a, b in points)}"/>'
    # A polyline takes no percentages, so it is stretched.
    parts = [f'<svg viewBox="0 0 100 {HEIGHT}" preserveAspectRatio="none" aria-hidden="true">{polyline}</svg>']
    if line.style != "guide" and len(points) <= MAX_DOTS:
        parts += [f'<circle class="{line.style}" cx="{a}%" cy="{b}" r="3"/>' for a, b in points]
    return parts


def _text(x: float | str, y: float, text: str, anchor: str = "middle", indent: int = 0) -> str:
    return f'<text x="{x}" dx="{indent}" y="{y}" text-anchor="{anchor}">{text}</text>'


def _short(number: float) -> str:
    """To three significant digits."""
    rounded = float(f"{number:.3g}")
    return f"{rounded / 1000:g}k" if rounded >= 1000 else f"{rounded:g}"
