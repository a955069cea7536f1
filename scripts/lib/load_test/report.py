"""The report: one HTML file without scripts or external resources."""

import math
from html import escape

from . import changes, history_report
from .backlog import INTERVALS_PER_SECOND
from .changes import Resize
from .charts import LEFT, Axis, Line, Mark, chart
from .failover import Kill
from .results import Results
from .search import RESERVE, Search
from .steps import COLUMNS, Step
from .tables import table
from .workload import Workload

TIME_TITLE = "seconds since the load began"
STYLE = """
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif }
body { max-width: 1080px; margin: 2rem auto; padding: 0 1rem; overflow-wrap: anywhere }
h1, h2, figure { margin: 0 }
h2 { font-size: 1.1rem }
.problem { border-left: 4px solid #d33; background: #d332; padding: .5rem 1rem; white-space: pre-wrap }
.charts { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(400px, 100%), 1fr)); gap: 2rem }
.charts, table { margin: 2rem 0 1rem }
.columns-2 { grid-column: 1 / -1 }
svg { overflow: visible }
figure > svg { width: calc(100% - var(--left) - 20px); margin: var(--headroom, 0) 0 0 var(--left) }
figcaption { display: flex; flex-wrap: wrap; gap: 0 1rem; align-items: baseline }
figcaption span::before { content: ""; display: inline-block; width: 1rem; margin: .3rem; border-top: 2px solid }
text, circle { fill: currentColor; font-size: 13px }
polyline { fill: none; stroke: currentColor; stroke-width: 2; vector-effect: non-scaling-stroke }
.first { color: #2b7bd6 }
.second { color: #c9620a }
.guide { color: #808080; stroke-dasharray: 5 4 }
.grid { stroke: #8884 }
.event { stroke: currentColor; stroke-dasharray: 2 2 }
.failover { color: #d33 }
.change { color: #2a9d5c }
.longest { color: #808080 }
.leave { color: #a855d6 }
.election { color: #a68a00 }
.flag line { stroke: currentColor; stroke-width: 1.5; stroke-dasharray: 4 2 }
text.flag { stroke: Canvas; stroke-width: 4; paint-order: stroke }
.listing table, h2 + table { margin: .5rem 0 2rem }
.listing td { vertical-align: top }
.listing th:last-child { width: 100% }
rect.band { fill: currentColor; opacity: .3 }
figcaption .band::before { border-top-width: 10px; margin-block: 0; opacity: .4 }
table { border-collapse: collapse; width: 100%; font-variant-numeric: tabular-nums }
th, td { padding: .3rem .5rem; border-bottom: 1px solid #8884; text-align: right; white-space: nowrap }
.text { text-align: left; white-space: normal }
.listing .text:not(:last-child) { white-space: nowrap }
@media (max-width: 800px) {
  tr { display: grid; grid-template-columns: repeat(var(--numbers), 1fr); border-bottom: 1px solid #8884 }
  th, td { padding: .1rem; border: 0; font-size: .75rem; white-space: normal; overflow-wrap: normal }
  th.text, text.flag, .flag .pole { display: none }
  figure > svg { --headroom: 0 !important }
  td.text { grid-column: 1 / -1 }
  .listing td.text:nth-child(n) { white-space: normal; overflow-wrap: anywhere }
  td.text::before { content: attr(data-label) ": "; color: #808080 }
}
"""


def page(results: Results) -> str:
    target = f"The cluster at {results.endpoints}" if results.endpoints else "Three nodes and the load on one machine"
    charts = _load_charts(results.search, results.workload.unit) if results.steps else []
    if results.failover and results.kill:
        charts.append(_failover_chart(results.failover, results.kill, results.workload))
    history = results.history
    return f"""<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>raftd load test</title>
<style>:root {{ --left: {LEFT}px }}{STYLE}</style>
<h1>raftd load test</h1>
<p>{results.workload.description}<br>
{escape(target)} · {results.value_size:,}-byte values · {results.connections} connections ·
{results.duration} s per step · {results.started:%Y-%m-%d %H:%M %Z}</p>
{"".join(f'<p class="problem">{escape(problem)}</p>' for problem in results.problems)}
<ul>{"".join(f"<li>{escape(finding)}</li>" for finding in results.findings)}</ul>
<div class="charts">{"".join(charts)}</div>
{_resize_section(results.resize, results.workload) if results.resize else ""}
{history_report.section(history, results.workload, results.clock(history.steps[0])) if history else ""}
{_steps_table(results)}
<p>A step is sustained if its backlog does not grow, apart from one stall, and its rate is at least {RESERVE * 100:g} %
below the throughput in the slowest fifth of any overloaded step. Latency counts from the time when an operation was
due, so it includes the wait for a free connection.</p>
</html>"""


def _load_charts(search: Search, unit: str) -> list[str]:
    steps = sorted(search.steps, key=lambda step: step.offered)
    doublings = range(math.ceil(math.log2(steps[-1].offered / steps[0].offered)) + 1)
    load = Axis(f"offered load, {unit}", [steps[0].offered << number for number in doublings], is_logarithmic=True)
    throughput = [
        Line("offered", "guide", [(step.offered, step.offered) for step in steps]),
        Line("achieved", "first", [(step.offered, step.achieved) for step in steps]),
    ]
    latency = [
        Line("p50", "first", [(step.offered, step.p50) for step in steps]),
        Line("p99", "second", [(step.offered, step.p99) for step in steps]),
    ]
    if search.max_p99:
        latency.append(Line("objective", "guide", [(rate, search.max_p99) for rate in (load.ticks[0], load.ticks[-1])]))
    sustained = _limit("sustained", search.sustained, load)
    objective = _limit("objective", search.within_objective, load)
    return [
        chart("Throughput", load, _axis(unit, throughput), throughput, sustained),
        chart("Latency", load, _axis("ms", latency), latency, objective or sustained),
    ]


def _axis(unit: str, lines: list[Line]) -> Axis:
    return Axis.logarithmic(unit, [y for line in lines for _, y in line.points])


def _limit(name: str, step: Step | None, load: Axis) -> list[Mark]:
    """A line at the step's rate, with its label on the side that has more space."""
    if not step:
        return []
    return [
        Mark(f"{name}: {step.offered:,}", "end" if load.place(step.offered, 0, 100) > 50 else "start", step.offered)
    ]


def _failover_chart(step: Step, kill: Kill, workload: Workload) -> str:
    marks = [
        Mark(f"{name}: {length:,.0f} ms", style, start / 1000, (start + length) / 1000)
        for name, style, start, length in [
            ("longest gap", "longest", step.result["longest_gap_at_ms"], step.result["longest_gap_ms"]),
            ("failover", "failover", kill.kill_gap_at_ms, kill.kill_gap_ms),
        ]
    ]
    marks += [
        Mark(f"{kill.killed} killed", "end", kill.killed_at_ms / 1000),
        Mark("restarted", "start", kill.restarted_at_ms / 1000),
    ]
    # The last label needs a fifth of a narrow chart.
    time = Axis.linear(TIME_TITLE, max(step.result["seconds"], 1.25 * kill.restarted_at_ms / 1000))
    return _writes_chart("Failover", step, workload, time, marks)


def _resize_section(resize: Resize, workload: Workload) -> str:
    marks = []
    for change in resize.changes:
        start, end = (milliseconds / 1000 for milliseconds in resize.span_ms(change))
        label = f"{'leader' if change.was_leader else change.node} {change.action}s"
        marks += [Mark("change in progress", "change", start, end), Mark(label, "middle", start)]
    time = Axis.linear(TIME_TITLE, resize.step.result["seconds"])
    p99s = enumerate(changes.percentile_ms(99, [interval]) for interval in resize.step.trace.intervals)
    latency = Line("p99", "second", [(_middle(index), p99) for index, p99 in p99s if p99])
    charts = [
        _writes_chart("Resize", resize.step, workload, time, marks),
        chart("Latency during the resize", time, _axis("ms, per 100 ms", [latency]), [latency], marks, columns=2),
    ]
    return f"""<div class="charts">{"".join(charts)}</div>
{table(["change", *changes.COLUMNS], resize.rows, numbers=changes.COLUMNS)}
<p>A change lasts until every member knows the new voters and their leader. Its other figures cover the time until the
next change. Clients retry at another member for up to 10 s, which counts as latency.</p>"""


def _writes_chart(title: str, step: Step, workload: Workload, time: Axis, marks: list[Mark]) -> str:
    offered = step.offered * (100 - workload.reads) / 100
    # The last interval is incomplete.
    rates = [count * INTERVALS_PER_SECOND for count in step.result["timeline"][:-1]]
    lines = [
        Line("offered", "guide", [(0, offered), (step.result["seconds"], offered)]),
        Line("achieved", "first", [(_middle(index), rate) for index, rate in enumerate(rates)]),
    ]
    writes = Axis.linear(f"{workload.write}s/s, per 100 ms", max([offered, *rates]))
    return chart(title, time, writes, lines, marks, columns=2)


def _middle(interval: int) -> float:
    """In seconds since the load began."""
    return (interval + 0.5) / INTERVALS_PER_SECOND


def _steps_table(results: Results) -> str:
    rows = []
    search = results.search
    outcomes = [(step, _outcome(step, search)) for step in sorted(results.steps, key=lambda step: step.offered)]
    others = [
        (results.failover, "leader killed"),
        (results.resize.step if results.resize else None, "resized"),
        (results.failed, "failed"),
    ]
    for step, outcome in [*outcomes, *others]:
        if step:
            nodes = [", ".join(sorted(step.result["loaded"])) or "none", step.verified_nodes or "none"]
            rows.append([*step.cells, *nodes, step.result["stopped"] or outcome])
    return table([*COLUMNS, "loaded", "checked", "result"], rows, numbers=COLUMNS)


def _outcome(step: Step, search: Search) -> str:
    if search.is_inconclusive(step):
        return "stalled"
    if step.backlog.grows:
        return "backlog grows"
    if not search.is_sustained(step):
        return "no reserve"
    return "sustained, misses the objective" if search.max_p99 and not search.meets_objective(step) else "sustained"
