"""One run of `raftctl bench` at a fixed rate."""

import argparse
import re
from contextlib import suppress
from dataclasses import dataclass, field, fields
from functools import cached_property
from pathlib import Path
from typing import Any

from .backlog import Backlog

ROW = "{:>12}  {:>12}  {:>9}  {:>9}  {:>7}"
COLUMNS = ("offered/s", "achieved/s", "p50 ms", "p99 ms", "errors")
HEAD = ROW.format(*COLUMNS)
MAX_OPERATIONS = 10_000_000
"""Of one step: the limit of `raftctl bench --keys`."""
MILLISECONDS_BY_UNIT = {"ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000, "d": 86_400_000}


@dataclass(frozen=True)
class Trace:
    """The fields that `raftctl bench` adds with --gaps or --history. They are too large for the JSON results."""

    started_at_ns: int = 0
    """Of `time.monotonic_ns`. The other times count from it."""
    gaps_ns: list[list[int]] = field(default_factory=list)
    """The start and end of each time of at least 1 ms without an acknowledged write."""
    intervals: list[dict[str, Any]] = field(default_factory=list)
    """For each 100 ms: `latencies_ns`, as pairs of a latency and its count, `failed` and `retried`."""
    history: dict[str, Any] = field(default_factory=dict)
    """`p99s_ms` for each 100 ms, `failures`, the timeline's `marks` or `marks_error`, and the members' `endpoints`."""


@dataclass(frozen=True)
class Step:
    result: dict[str, Any]
    """The JSON output of `raftctl bench`, without the trace."""
    trace: Trace = field(default_factory=Trace)

    @classmethod
    def of(cls, output: dict[str, Any]) -> "Step":
        names = {each.name for each in fields(Trace)}
        trace = Trace(**{name: value for name, value in output.items() if name in names})
        return cls({name: value for name, value in output.items() if name not in names}, trace)

    @property
    def offered(self) -> int:
        return self.result["rate"]

    @property
    def achieved(self) -> float:
        return self.result["operations"]["per_second"]

    @property
    def p50(self) -> float:
        return self.result["operations"]["p50_ms"]

    @property
    def p99(self) -> float:
        return self.result["operations"]["p99_ms"]

    @property
    def errors(self) -> int:
        return sum(self.result["errors"].values())

    @cached_property
    def backlog(self) -> Backlog:
        """Needs a step that ran to its end, with --timeline."""
        return Backlog(self.offered, self.result["connections"], self.result["backlog"])

    @property
    def leaves_data(self) -> bool:
        return any(count for name, count in self.result.items() if name.endswith("_left"))

    @property
    def verified_nodes(self) -> str:
        """Such as `node1, node2 (by state hash)`. Empty without a verification."""
        hashed = self.result.get("checked_by_hash", [])
        nodes = sorted(self.result.get("checked", []), key=lambda node: (node in hashed, node))
        return ", ".join(f"{node} (by state hash)" if node in hashed else node for node in nodes)

    @property
    def cells(self) -> list[str]:
        """The values for COLUMNS."""
        return [str(self.offered), f"{self.achieved:.0f}", f"{self.p50:.2f}", f"{self.p99:.2f}", str(self.errors)]

    def __str__(self) -> str:
        return ROW.format(*self.cells)


def bench_command(raftctl: Path, endpoints: str, options: argparse.Namespace, rate: int) -> list[str]:
    """`options` are those of `add_options`."""
    return [
        str(raftctl),
        "bench",
        f"--endpoints={endpoints}",
        f"--connections={options.connections}",
        f"--rate={rate}",
        f"--duration={options.duration}",
        "--output=json",
    ]


def seconds(text: str) -> int:
    """A time as raftctl reads it, such as 5, 2m or 1h30m, rounded up to whole seconds."""
    with suppress(ValueError):
        return int(text)
    term = f"([0-9]+)({'|'.join(MILLISECONDS_BY_UNIT)})"
    if not re.fullmatch(f"({term})+", text):
        raise argparse.ArgumentTypeError(f"expected whole seconds or a time with a unit, such as 2m, not {text!r}")
    return (sum(int(count) * MILLISECONDS_BY_UNIT[unit] for count, unit in re.findall(term, text)) + 999) // 1000


def add_options(parser: argparse.ArgumentParser, steps: int) -> None:
    """`steps` is the default of --steps."""
    for flag, name, metavar, default, text in [
        ("--from", "start", "RATE", 500, "operations per second in the first step"),
        ("--steps", "steps", "N", steps, "the maximum number of steps"),
        ("--duration", "duration", "TIME", 5, "of each step, in seconds or with a unit, such as 2m"),
        ("--connections", "connections", "C", 64, "the maximum number of operations in flight"),
    ]:
        kind = seconds if metavar == "TIME" else int
        parser.add_argument(
            flag, type=kind, dest=name, metavar=metavar, default=default, help=f"{text} (default: {default})"
        )
