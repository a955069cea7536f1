"""The report's section on the course of a test of a running cluster."""

import math
from collections.abc import Callable, Sequence
from datetime import datetime, timedelta
from html import escape
from statistics import fmean

from .backlog import INTERVALS_PER_SECOND
from .charts import Axis, Flag, Line, Mark, chart
from .history import History
from .tables import table
from .workload import Workload

MAX_POINTS = 1500
"""Of a chart. A longer test has several intervals in each."""
MAX_ROWS = 200
STYLES = {
    "added": ("change", "join"),
    "removed": ("leave", "leave"),
    "replaced": ("leave", "leave"),
    "elected": ("election", "election"),
}
"""The CSS class of a kind of event, and its name in the legend."""
OTHER_STYLE = ("longest", "node down or back")


def section(history: History, workload: Workload, began: datetime) -> str:
    """`began` is the start of the first load."""
    return f"""<div class="charts">{"".join(_charts(history, workload))}</div>
<p>Between two steps there is no load: the test verifies the writes, and deletes them.</p>
{_events_table(history, began)}{_errors_table(history, began)}
<h2>Steps</h2>"""


def _charts(history: History, workload: Workload) -> list[str]:
    time = Axis.linear("seconds since the first load began", history.end_ms / 1000)
    width = max(1, math.ceil(history.end_ms / 1000 * INTERVALS_PER_SECOND / MAX_POINTS))
    writes: list[Line] = []
    latency: list[Line] = []
    for step in history.steps:
        start = history.start_ms(step) / 1000
        offered = step.offered * (100 - workload.reads) / 100
        # The last interval is incomplete.
        rates = [count * INTERVALS_PER_SECOND for count in step.result["timeline"][:-1]]
        writes.append(Line("offered", "guide", [(start, offered), (start + step.result["seconds"], offered)]))
        writes.append(Line("achieved", "first", _points(rates, start, width, fmean)))
        latency.append(Line("p99", "second", _points(step.trace.history["p99s_ms"], start, width, max)))

    flags = [
        Flag(escape(event.label), *STYLES.get(event.kind, OTHER_STYLE), event.at_ms / 1000)
        for event in history.events
        if event.label
    ]
    errors = _error_bands(history)
    highest = max(y for line in writes for _, y in line.points)
    rate = Axis.linear(f"{workload.write}s/s, per {width / INTERVALS_PER_SECOND:g} s", highest)
    charts = [chart("Writes over time", time, rate, writes, errors, columns=2, flags=flags)]
    if p99s := [y for line in latency for _, y in line.points]:
        axis = Axis.logarithmic("ms, per 0.1 s" if width == 1 else "ms, worst 0.1 s", p99s)
        charts.append(chart("Latency over time", time, axis, latency, errors, columns=2, flags=flags))
    return charts


def _points(
    values: Sequence[float | None], start: float, width: int, combine: Callable[[list[float]], float]
) -> list[tuple[float, float]]:
    """One point for each `width` intervals that have a value."""
    points = []
    for first in range(0, len(values), width):
        part = values[first : first + width]
        if known := [value for value in part if value is not None]:
            points.append((start + (first + len(part) / 2) / INTERVALS_PER_SECOND, combine(known)))
    return points


def _error_bands(history: History) -> list[Mark]:
    """Merges those that overlap, or that the chart cannot tell apart."""
    spans: list[list[float]] = []
    for failure in history.failures:
        if spans and failure.at_ms <= spans[-1][1] + history.end_ms / MAX_POINTS:
            spans[-1][1] = max(spans[-1][1], failure.until_ms)
        else:
            spans.append([failure.at_ms, failure.until_ms])
    return [Mark("errors", "failover", start / 1000, end / 1000) for start, end in spans]


def _events_table(history: History, began: datetime) -> str:
    rows = [[*_times(event.at_ms, began), event.message] for event in history.events]
    return _listing("Events", ["after s", "time"], ["event"], rows)


def _errors_table(history: History, began: datetime) -> str:
    rows = [
        [
            *_times(failure.at_ms, began),
            f"{(failure.until_ms - failure.at_ms) / 1000:.2f}",
            f"{failure.count:,}",
            failure.node,
            failure.kind,
            failure.cause,
        ]
        for failure in history.failures
    ]
    return _listing("Errors", ["after s", "time", "for s", "requests"], ["node", "error", "cause"], rows)


def _times(at_ms: float, began: datetime) -> list[str]:
    """On the charts' axis, and by the clock."""
    return [f"{at_ms / 1000:.2f}", f"{began + timedelta(milliseconds=at_ms):%H:%M:%S.%f}"[:-4]]


def _listing(title: str, numbers: list[str], texts: list[str], rows: list[list[str]]) -> str:
    if not rows:
        return ""
    rest = f"<p>The JSON file has {len(rows) - MAX_ROWS:,} more.</p>" if len(rows) > MAX_ROWS else ""
    body = table([*numbers, *texts], rows[:MAX_ROWS], numbers)
    return f'<section class="listing"><h2>{title}</h2>{body}{rest}</section>'
