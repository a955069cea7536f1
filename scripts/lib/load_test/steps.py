"""One run of `raftctl bench` at a fixed rate."""

import argparse
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

from .backlog import Backlog

ROW = "{:>12}  {:>12}  {:>9}  {:>9}  {:>7}"
COLUMNS = ("offered/s", "achieved/s", "p50 ms", "p99 ms", "errors")
HEAD = ROW.format(*COLUMNS)


@dataclass(frozen=True)
class Step:
    result: dict[str, Any]
    """The JSON output of `raftctl bench`."""

    @property
    def offered(self) -> int:
        return self.result["rate"]

    @property
    def achieved(self) -> float:
        return self._operations["per_second"]

    @property
    def p50(self) -> float:
        return self._operations["p50_ms"]

    @property
    def p99(self) -> float:
        return self._operations["p99_ms"]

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
    def cells(self) -> list[str]:
        """The values for COLUMNS."""
        return [str(self.offered), f"{self.achieved:.0f}", f"{self.p50:.2f}", f"{self.p99:.2f}", str(self.errors)]

    def __str__(self) -> str:
        return ROW.format(*self.cells)

    @property
    def _operations(self) -> dict[str, Any]:
        """Before release 0.10, raftctl has only `puts`."""
        return self.result.get("operations") or self.result["puts"]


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


def add_options(parser: argparse.ArgumentParser, steps: int) -> None:
    """`steps` is the default of --steps."""
    for flag, name, metavar, default, text in [
        ("--from", "start", "RATE", 500, "operations per second in the first step"),
        ("--steps", "steps", "N", steps, "the maximum number of steps"),
        ("--duration", "duration", "S", 5, "seconds per step"),
        ("--connections", "connections", "C", 64, "the maximum number of operations in flight"),
    ]:
        parser.add_argument(
            flag, type=int, dest=name, metavar=metavar, default=default, help=f"{text} (default: {default})"
        )
