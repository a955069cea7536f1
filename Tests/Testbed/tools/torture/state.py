"""The state of a run, which outlives the script, so that the run can go on."""

import json
from collections import Counter
from dataclasses import asdict, dataclass, field
from pathlib import Path

from testbed.files import replace

from .roster import IN, OUT


@dataclass
class State:
    seed: int
    minutes: float
    founders: int
    """The number of nodes that found the cluster, and that stay in it at least."""
    only: list[str]
    """Words: a fault has one of them in its name. Empty for all faults."""
    data: str
    roster: dict[str, str]
    epochs_done: int = 0
    """Epochs of the schedule that came to their end."""
    epochs_begun: int = 0
    """Epochs with those that were cut short: no history is written twice."""
    seconds: float = 0.0
    unchecked: list[str] = field(default_factory=list)
    """Histories without a verdict."""
    outcomes: dict[str, int] = field(default_factory=dict)
    faults: dict[str, int] = field(default_factory=dict)
    left_out: dict[str, int] = field(default_factory=dict)
    events: int = 0
    watches: int = 0
    longest_gap: float = 0.0
    """Seconds without a write although a majority could have taken one."""
    longest_gap_of_all: float = 0.0
    checked: int = 0
    checker_seconds: float = 0.0
    longest_check: float = 0.0

    @classmethod
    def fresh(cls, seed: int, minutes: float, founders: int, only: list[str], data: Path, nodes: int) -> "State":
        ids = [f"node{number}" for number in range(1, nodes + 1)]
        roster = {node_id: IN if number < founders else OUT for number, node_id in enumerate(ids)}
        return cls(seed, minutes, founders, only, str(data), roster)

    @classmethod
    def load(cls, path: Path) -> "State":
        return cls(**json.loads(path.read_text()))

    def save(self, path: Path) -> None:
        replace(path, json.dumps(asdict(self)))

    def count(self, finished: dict) -> None:
        """Adds the counts that the clients' process told at the end of an epoch."""
        self.outcomes = dict(Counter(self.outcomes) + Counter(finished["outcomes"]))
        self.events += finished["events"]
        self.watches += finished["watches"]
