"""The two builds that tests run on (docs/decisions/0032-build-time.md)."""

from dataclasses import dataclass
from pathlib import Path

from testbed.programs import REPOSITORY

COMPILER_FLAGS = "-whole-module-optimization -num-threads 2 -no-emit-module-separately-wmo -index-ignore-system-modules"
SWIFT_OPTIONS = (
    f"--scratch-path .build/tests -debug-info-format none -Xswiftc {COMPILER_FLAGS.replace(' ', ' -Xswiftc ')}"
)
SWIFT_TEST = f"swift test {SWIFT_OPTIONS} --disable-xctest"


@dataclass(frozen=True)
class Build:
    command: str
    binaries: Path


INCREMENTAL = Build(f"swift build {SWIFT_OPTIONS}", REPOSITORY / ".build/tests/debug")
"""The binaries of the default tier. `SWIFT_TEST` adds the test targets to the same directory."""

OPTIMIZED = Build(
    "scripts/build raftd raftctl raftsim --scratch-path .build/extended"
    " -Xswiftc -enforce-exclusivity=checked -Xswiftc -assert-config -Xswiftc Debug",
    REPOSITORY / ".build/extended/release",
)
"""Release binaries with the run-time checks of a debug build."""
