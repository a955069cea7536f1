"""The builds that tests run on (docs/decisions/0032-build-time.md)."""

import os
import sys
from dataclasses import dataclass
from pathlib import Path
from subprocess import PIPE, STDOUT, Popen

from .programs import REPOSITORY


@dataclass
class Build:
    options: list[str]
    """Of `swift build` and `swift test`."""
    folder: Path
    _is_built: bool = False

    def make(self, with_tests: bool = False) -> Path:
        """Builds incrementally. Returns the folder of the binaries."""
        # SwiftPM plans the build again whenever the environment differs.
        variables = {name: text for name, text in os.environ.items() if not name.startswith(("PYTEST_", "RAFTD_"))}
        tests = ["--build-tests"] if with_tests else []
        for command in (["scripts/setup"], ["swift", "build", *self.options, *tests]):
            with Popen(command, cwd=REPOSITORY, env=variables, stdout=PIPE, stderr=STDOUT, errors="replace") as build:
                for line in build.stdout or ():
                    if not line.startswith("remark: Incremental compilation has been disabled"):
                        print(line, end="", file=sys.stderr)
            if build.returncode != 0:
                raise SystemExit(f"`{' '.join(command)}` failed")
        self._is_built = True
        return self.folder

    def for_nodes(self) -> Path:
        """The folder of this build, unless RAFTD_BIN_DIR names other binaries."""
        return Path(os.environ.get("RAFTD_BIN_DIR") or (self.folder if self._is_built else self.make())).absolute()


def _separate(name: str, configuration: str, compiler_flags: str) -> Build:
    options = f"-c {configuration} --scratch-path .build/{name} -debug-info-format none".split()
    options += [word for flag in compiler_flags.split() for word in ("-Xswiftc", flag)]
    return Build(options, REPOSITORY / ".build" / name / configuration)


PLAIN = Build([], REPOSITORY / ".build/debug")
DEBUG = _separate(
    "tests",
    "debug",
    "-wmo -disable-batch-mode -num-threads 2 -no-emit-module-separately-wmo -index-ignore-system-modules "
    "-Xfrontend -disable-llvm-verify -Xfrontend -sil-verify-none",
)
"""Unoptimized like PLAIN, but built sooner: one compiler run per target, no debug information and no IR verifiers."""
# With one job per core, the last large target compiles alone.
DEBUG.options += ["--jobs", str((os.cpu_count() or 1) + 2)]
OPTIMIZED = _separate(
    "optimized",
    "release",
    "-Onone -enable-testing -warnings-as-errors -enforce-exclusivity=checked -assert-config Debug",
)
"""As scripts/build compiles, with the run-time checks of a debug build. Package.swift overrides -Onone."""
