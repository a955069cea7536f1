"""What the processes of a fleet have seen, in a file outside the cluster."""

import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any


@dataclass(frozen=True)
class Journal:
    """Each record is one appending write, so processes can share the file and be killed at any time."""

    path: Path

    def record(self, kind: str, *details: object) -> None:
        with open(self.path, "ab", buffering=0) as file:
            file.write(json.dumps([kind, *details]).encode() + b"\n")

    def records(self, kind: str) -> list[list[Any]]:
        """The details of each."""
        return [record[1:] for record in map(json.loads, self.path.read_bytes().splitlines()) if record[0] == kind]
