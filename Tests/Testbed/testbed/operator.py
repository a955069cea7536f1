"""raftctl as operators use it."""

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

from .node import NodeFailure


@dataclass(frozen=True)
class Operator:
    raftctl: Path
    authorities: Path
    """The file of the cluster's authority."""
    token: Path = Path(os.devnull)

    def run(self, *arguments: object) -> str:
        """What the command prints. Raises NodeFailure."""
        command = [str(self.raftctl), *map(str, arguments)]
        variables = os.environ | {"RAFTCTL_CA": str(self.authorities), "RAFTCTL_TOKEN_FILE": str(self.token)}
        done = subprocess.run(command, env=variables, capture_output=True, text=True)
        if done.returncode != 0:
            raise NodeFailure(f"raftctl {' '.join(command[1:])} ended with {done.returncode}: {done.stderr.strip()}")
        return done.stdout.strip()
