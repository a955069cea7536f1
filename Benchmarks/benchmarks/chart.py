"""Usage: scripts/measure chart

Draws docs/images/performance.svg from the comparisons that are recorded in docs/benchmarks.
"""

import math
from collections.abc import Iterator
from html import escape
from statistics import median
from typing import Any

from testbed.files import replace
from testbed.programs import REPOSITORY
from testbed.running import Arguments, run

from benchmarks import records
from benchmarks.comparisons import Comparison, recorded

IMAGE = REPOSITORY / "docs" / "images" / "performance.svg"
RECORDS = ("steady", "peers", "conversations", "langgraph-chat", "streams")
PEER_NAMES = {"etcd": "etcd", "nats": "NATS"}

WIDTH = 950
LINE = 21
"""The height of a row, in pixels."""
PLOT = (300, 620)
"""The left and right edges of the bars."""
STYLE = """
text { font: 13px system-ui, sans-serif; fill: #1f2328 }
.title { font-weight: 600 }
.soft { fill: #59636e }
.better { fill: #1f6fb2 }
.worse { fill: #c9560c }
path { stroke: #d1d9e0 }
.even { stroke: #59636e }
"""

Groups = dict[str, list[Comparison]]
"""By heading."""


def main() -> int:
    Arguments(__doc__).parse_args()
    replace(IMAGE, draw(all_recorded(), conditions()))
    return 0


def all_recorded() -> Groups:
    return {
        "Keys and logs": [*steady_comparisons(), *peer_comparisons()],
        "OpenAI Agents SDK sessions": recorded("conversations"),
        "LangGraph checkpoints": recorded("langgraph-chat"),
        "Live streams": recorded("streams"),
    }


def conditions() -> list[str]:
    """One line, unless the records are from different commits or machines."""
    line = "raftd {versions[raftd]}, commit {commit}, on {cores} cores of {cpu}"
    return list(dict.fromkeys(line.format(**records.read(name)) for name in RECORDS))


def peer_comparisons() -> Iterator[Comparison]:
    """The rate in each row that has a peer, and the memory after the row in which all systems get equal writes."""
    record = records.read("peers")
    for name, row in record["rows"].items():
        yield from _compare(name, row["runs"], record["versions"], "rate", "/s")
    if row := record["rows"].get("put-1000-long"):
        yield from _compare("Memory after put-1000-long", row["runs"], record["versions"], "memory_mib", "MiB")


def steady_comparisons() -> Iterator[Comparison]:
    record = records.read("steady")
    workload = "p99 at {rate:,} puts/s, {keys:,} keys".format(**record["load"])
    return _compare(workload, record["runs"], record["versions"], "p99_ms", "ms")


def _compare(
    workload: str, runs: dict[str, Any], versions: dict[str, str], figure: str, unit: str
) -> Iterator[Comparison]:
    """Nothing unless raftd and a peer have runs."""
    medians = {system: median(each[figure] for each in rounds) for system, rounds in runs.items()}
    peers = {f"{PEER_NAMES[name]} {versions[name]}": value for name, value in medians.items() if name in PEER_NAMES}
    if peers and "raftd" in medians:
        yield Comparison(workload, unit, medians["raftd"], peers)


def draw(groups: Groups, caption: list[str]) -> str:
    """One bar for each comparison, from the best peer's result to raftd's, on a logarithmic scale."""
    advantages = [each.advantage for rows in groups.values() for each in rows]
    # One more doubling on each side leaves space for the labels of the bars.
    low, high = round(math.log2(min(1, *advantages)) - 1), round(math.log2(max(1, *advantages)) + 1)
    bottom = LINE * (len(advantages) + len(groups) + 3)
    height = bottom + LINE * len(caption)

    def place(advantage: float) -> float:
        return round(PLOT[0] + (PLOT[1] - PLOT[0]) * (math.log2(advantage) - low) / (high - low), 1)

    parts = [
        _text(place(1) - 8, LINE, "raftd is worse", "title worse", "end"),
        _text(place(1) + 8, LINE, "raftd is better", "title better"),
        _text(PLOT[1] + 60, LINE, "raftd", "title", "end"),
        _text(PLOT[1] + 76, LINE, "best other system", "title"),
    ]
    for power in range(low + 1, high):
        style = "" if power else ' class="even"'
        parts.append(f'<path{style} d="M{place(2**power)} {LINE + 8}V{bottom - LINE - 8}"/>')
        parts.append(_text(place(2**power), bottom - 12, f"{2 ** abs(power)}×", "soft", "middle"))
    parts += [_text(10, bottom + LINE * number + 10, line, "soft") for number, line in enumerate(caption)]
    y = LINE
    for heading, rows in groups.items():
        parts.append(_text(10, y := y + LINE, heading, "title"))
        for row in rows:
            parts += _row(row, y := y + LINE, place(1), place(row.advantage))
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" width="{WIDTH}" height="{height}">',
        f'<style>{STYLE}</style><rect width="100%" height="100%" fill="#fff"/>',
        *parts,
        "</svg>\n",
    ]
    return "\n".join(lines)


def _row(row: Comparison, y: int, even: float, end: float) -> list[str]:
    is_better = row.advantage >= 1
    style = "better" if is_better else "worse"
    factor = f"{max(row.advantage, 1 / row.advantage):.1f}×"
    return [
        _text(22, y, row.workload),
        f'<rect class="{style}" x="{min(even, end)}" y="{y - 12}" width="{max(1, abs(end - even)):.1f}" height="15"/>',
        _text(end + 5, y, factor, style) if is_better else _text(end - 5, y, factor, style, "end"),
        _text(PLOT[1] + 60, y, _figure(row.raftd, row.unit), anchor="end"),
        _text(PLOT[1] + 76, y, f"{_figure(row.peers[row.best_peer], row.unit)}, {row.best_peer}", "soft"),
    ]


def _figure(value: float, unit: str) -> str:
    """To three significant digits."""
    return f"{float(f'{value:.3g}'):,g}{'' if unit == '/s' else ' '}{unit}"


def _text(x: float, y: float, text: str, style: str = "", anchor: str = "start") -> str:
    return f'<text x="{x:g}" y="{y}" class="{style}" text-anchor="{anchor}">{escape(text)}</text>'


if __name__ == "__main__":
    run(main)
