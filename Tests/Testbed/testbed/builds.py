"""The two builds that tests run on (docs/decisions/0032-build-time.md)."""

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

from .programs import REPOSITORY


@dataclass(frozen=True)
class Build:
    command: str
    folder: Path

    def make(self, *options: str) -> Path:
        """Builds incrementally. Returns the folder of the binaries."""
        # SwiftPM plans the build again whenever the environment differs.
        variables = {name: text for name, text in os.environ.items() if not name.startswith(("PYTEST_", "RAFTD_"))}
        for command in (["scripts/setup"], [*self.command.split(), *options]):
            if subprocess.run(command, cwd=REPOSITORY, env=variables).returncode != 0:
                raise SystemExit(f"`{' '.join(command)}` failed")
        return self.folder

    def use(self) -> None:
        """Makes real nodes run this build, unless RAFTD_BIN_DIR names other binaries."""
        os.environ["RAFTD_BIN_DIR"] = os.path.abspath(os.environ.get("RAFTD_BIN_DIR") or self.make())


DEBUG = Build("swift build", REPOSITORY / ".build/debug")
OPTIMIZED = Build(
    "swift build -c release --scratch-path .build/optimized -debug-info-format none -Xswiftc -Onone"
    " -Xswiftc -enable-testing -Xswiftc -warnings-as-errors"
    " -Xswiftc -enforce-exclusivity=checked -Xswiftc -assert-config -Xswiftc Debug",
    REPOSITORY / ".build/optimized/release",
)
"""As scripts/build compiles, with the run-time checks of a debug build."""
