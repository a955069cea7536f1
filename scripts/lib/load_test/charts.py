"""Line charts as inline SVG. The report's style sheet colours them."""

import math
from collections.abc import Sequence
from dataclasses import dataclass

WIDTH = 520
HEIGHT = 300
LEFT = 62
TOP = 30
BOTTOM = HEIGHT - 46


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
        return round(start + (end - start) * ((at - low) / (high - low) if high > low else 0.5), 1)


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


def chart(title: str, x: Axis, y: Axis, lines: list[Line], marks: Sequence[Mark] = (), columns: int = 1) -> str:
    """`columns` is the width in the report's grid."""
    width = WIDTH * columns
    right = width - 24
    parts = []
    legend = "".join(f'<span class="{line.style}">{line.name}</span>' for line in lines)
    for mark in marks:
        start = x.place(mark.start, LEFT, right)
        if mark.end is None:
            parts.append(f'<path class="event" d="M{start} {TOP - 20}V{BOTTOM}"/>')
            parts.append(_text(start + (5 if mark.style == "start" else -5), TOP - 10, mark.name, mark.style))
        else:
            end = x.place(mark.end, LEFT, right)
            parts.append(f'<path class="band {mark.style}" d="M{start} {TOP}H{end}V{BOTTOM}H{start}z"/>')
            legend += f'<span class="band {mark.style}">{mark.name}</span>'
    for tick in y.ticks:
        at = y.place(tick, BOTTOM, TOP)
        parts += [f'<path class="grid" d="M{LEFT} {at}H{right}"/>', _text(LEFT - 8, at + 4, _short(tick), "end")]
    for tick in x.ticks[:: math.ceil(len(x.ticks) / 10)]:
        parts.append(_text(x.place(tick, LEFT, right), BOTTOM + 18, _short(tick)))
    parts.append(_text((LEFT + right) / 2, HEIGHT - 6, x.title))
    parts.append(f'<g transform="rotate(-90)">{_text(-(TOP + BOTTOM) / 2, 14, y.title)}</g>')
    for line in lines:
        points = [(x.place(a, LEFT, right), y.place(b, BOTTOM, TOP)) for a, b in line.points]
        parts.append(f'<polyline class="{line.style}" points="{" ".join(f"{a},{b}" for a, b in points)}"/>')
        if line.style != "guide" and len(points) <= 100:
            parts += [f'<circle class="{line.style}" cx="{a}" cy="{b}" r="3"/>' for a, b in points]
    return (
        f'<figure class="columns-{columns}"><figcaption><h2>{title}</h2>{legend}</figcaption>'
        f'<svg viewBox="0 0 {width} {HEIGHT}" role="img" aria-label="{title}">{"".join(parts)}</svg></figure>'
    )


def _text(x: float, y: float, text: str, anchor: str = "middle") -> str:
    return f'<text x="{x}" y="{y}" text-anchor="{anchor}">{text}</text>'


def _short(number: float) -> str:
    return f"{number / 1000:g}k" if number >= 1000 else f"{number:g}"
