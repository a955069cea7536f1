"""The results as a Markdown table, and as the JSON record."""

import datetime
import os
import platform
import subprocess
from dataclasses import asdict
from pathlib import Path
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
        lines.append(f"| {name:14} | {system:8} | {' | '.join(padded)} |")
    return lines


def environment(binaries: dict[str, Path]) -> dict[str, Any]:
    """The date, machine and versions."""
    cpu = [line for line in Path("/proc/cpuinfo").read_text().splitlines() if line.startswith("model name")]
    return {
        "date": datetime.datetime.now(datetime.UTC).date().isoformat(),
        "kernel": platform.release().partition("-")[0],
        "cpu": cpu[0].partition(": ")[2] if cpu else platform.machine(),
        "cores": len(os.sched_getaffinity(0)),
        "memory_gib": round(os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / (1 << 30)),
        "versions": {system: version(str(binary), "--version") for system, binary in binaries.items()},
    }


def row_record(row: Row, seconds: float | None, runs: Runs) -> dict[str, Any]:
    lead = ratio(runs)
    return {
        "load": asdict(row.load) | {"uses_all_nodes": row.uses_all_nodes, "seconds": seconds},
        "ratio": None if lead is None else round(lead, 2),
        "runs": {system: [asdict(run) for run in rounds] for system, rounds in runs.items()},
    }


def version(program: str, *arguments: str) -> str:
    """The first number with dots in what the program says of itself."""
    done = subprocess.run([program, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    words = [word.lstrip("v=") for word in done.stdout.replace("/", " ").split()]
    return next(word for word in words if word[:1].isdigit() and "." in word)
