"""The results as a Markdown table, and as the JSON record."""

from dataclasses import asdict
from typing import Any

from .results import Runs, middle, ratio
from .rows import Row

COLUMNS = ["requests/s", "ratio", "p50 ms", "p99 ms", "max ms", "nodes µs", "loop µs", "generator µs", "MiB"]
TABLE_HEAD = f"| row | system | {' | '.join(COLUMNS)} |\n| --- | --- |{' ---: |' * len(COLUMNS)}"


def table_lines(name: str, runs: Runs) -> list[str]:
    """Medians over the rounds, except that the maximum is that of all rounds."""
    lead = ratio(runs)
    lines = []
    for system, rounds in runs.items():
        is_raftd = system == "raftd"
        cells = [
            f"{middle(rounds, 'rate'):,.0f}",
            f"{lead:.2f}" if is_raftd and lead is not None else "",
            f"{middle(rounds, 'p50_ms'):.2f}",
            f"{middle(rounds, 'p99_ms'):.2f}",
            f"{max(run.max_ms for run in rounds):,.0f}",
            f"{middle(rounds, 'nodes_cpu_us'):,.1f}",
            f"{middle(rounds, 'loop_cpu_us'):.1f}" if rounds[0].loop_cpu_us is not None else "",
            f"{middle(rounds, 'generator_cpu_us'):.1f}",
            f"{middle(rounds, 'memory_mib'):,.0f}",
        ]
        padded = [cell.rjust(len(column)) for cell, column in zip(cells, COLUMNS, strict=True)]
        lines.append(f"| {name:14} | {system:10} | {' | '.join(padded)} |")
    return lines


def row_record(row: Row, seconds: float | None, runs: Runs) -> dict[str, Any]:
    lead = ratio(runs)
    return {
        "load": asdict(row.load) | {"uses_all_nodes": row.uses_all_nodes, "seconds": seconds},
        "ratio": None if lead is None else round(lead, 2),
        "runs": {system: [asdict(run) for run in rounds] for system, rounds in runs.items()},
    }
