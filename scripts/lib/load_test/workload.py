"""The kinds of load, with their options of `raftctl bench` and their words in the report."""

import argparse
from dataclasses import dataclass

NAMES = ("puts", "mixed", "sessions")
DEFAULT_READS = 80
DEFAULT_SESSIONS = 1000


@dataclass(frozen=True)
class Workload:
    name: str
    reads: int = 0
    """The percentage of operations that write nothing."""
    sessions: int | None = None
    """The number of session logs; None for a load of keys."""

    @classmethod
    def of(cls, options: argparse.Namespace) -> "Workload":
        if options.workload == "sessions":
            return cls("sessions", sessions=options.sessions or DEFAULT_SESSIONS)
        if options.workload == "mixed" or options.reads:
            return cls("mixed", reads=options.reads or DEFAULT_READS)
        return cls("puts")

    @property
    def unit(self) -> str:
        return {"puts": "puts/s", "mixed": "requests/s", "sessions": "turns/s"}[self.name]

    @property
    def write(self) -> str:
        return "append" if self.sessions else "put"

    @property
    def data(self) -> str:
        return "logs and tags" if self.sessions else "keys"

    @property
    def description(self) -> str:
        if self.sessions:
            return f"Turns in {self.sessions:,} session logs: append a step with heap tags, then read the tail"
        return f"{100 - self.reads} % puts and {self.reads} % linearizable reads" if self.reads else "Puts"

    @property
    def cleanup_command(self) -> str:
        return f"raftctl bench {'--workload sessions ' if self.sessions else ''}--cleanup --count 0"

    def flags(self, operations: int) -> list[str]:
        """For a step of so many operations. Each put gets its own key, since only a key's last write is verified."""
        if self.sessions:
            return ["--workload=sessions", f"--sessions={self.sessions}"]
        return [f"--reads={self.reads}", f"--keys={operations}"]
