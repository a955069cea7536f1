"""The builds that tests run on (docs/internals/build.md#test-builds)."""

import json
import os
import subprocess
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from .programs import REPOSITORY

BUILD_FAILED = 69
"""The exit status after which scripts/test adds nothing to the message of the build."""


def toolchain_options(scratch_path: Path, tuning: str) -> list[str]:
    """`tuning` has the other arguments of scripts/lib/swift-options."""
    command: list[str | Path] = [REPOSITORY / "scripts/lib/swift-options", scratch_path, *tuning.split()]
    options = subprocess.check_output(command, text=True).splitlines()
    if _lacks_testing_overlay():
        options += ["-Xswiftc", "-Xfrontend", "-Xswiftc", "-disable-cross-import-overlays"]
    return options


def _lacks_testing_overlay() -> bool:
    """Debian's Swift 6.2 has the module _Testing_Foundation without its library, so no test that imports it links."""
    try:
        info = subprocess.run(["swiftc", "-print-target-info"], capture_output=True, check=True).stdout
    except (OSError, subprocess.CalledProcessError):
        # scripts/setup reports a missing or broken toolchain.
        return False
    return any(
        Path(folder, "_Testing_Foundation.swiftmodule").exists()
        and not any(Path(folder).glob("lib_Testing_Foundation.*"))
        for folder in json.loads(info)["paths"]["runtimeLibraryPaths"]
    )


@dataclass
class Build:
    folder: Path
    required: str = ""
    """The options for every toolchain. A build without any is that of a plain `swift test`."""
    tuning: str = ""
    _is_built: bool = False

    @cached_property
    def options(self) -> list[str]:
        """Of `swift build` and `swift test`."""
        return self.required.split() + toolchain_options(self.folder.parent, self.tuning) if self.required else []

    def make(self, with_tests: bool = False) -> Path:
        """Builds incrementally. Returns the folder of the binaries."""
        # SwiftPM plans the build again whenever the environment differs.
        variables = {name: text for name, text in os.environ.items() if not name.startswith(("PYTEST_", "RAFTD_"))}
        tests = ["--build-tests"] if with_tests else []
        for command in (["scripts/setup"], ["scripts/lib/swift-build", *self.options, *tests]):
            if subprocess.run(command, cwd=REPOSITORY, env=variables).returncode != 0:
                raise SystemExit(BUILD_FAILED)
        self._is_built = True
        return self.folder

    def for_nodes(self) -> Path:
        """The folder of this build, unless RAFTD_BIN_DIR names other binaries."""
        return Path(os.environ.get("RAFTD_BIN_DIR") or (self.folder if self._is_built else self.make())).absolute()


def _separate(name: str, configuration: str, tuning: str, compiler_flags: str = "") -> Build:
    required = f"-c {configuration} --scratch-path .build/{name} -debug-info-format none"
    required += "".join(f" -Xswiftc {flag}" for flag in compiler_flags.split())
    return Build(REPOSITORY / ".build" / name / configuration, required, tuning)


PLAIN = Build(REPOSITORY / ".build/debug")
DEBUG = _separate(
    "tests",
    "debug",
    # With one job per core, the last large target compiles alone.
    "--extra-jobs 2 -wmo -disable-batch-mode -num-threads 2 -no-emit-module-separately-wmo "
    "-index-ignore-system-modules -Xfrontend -disable-llvm-verify -Xfrontend -sil-verify-none",
)
"""Unoptimized like PLAIN, but built sooner: one compiler run per target, no debug information and no IR verifiers."""
OPTIMIZED = _separate(
    "optimized",
    "release",
    "--optimize-request-path -warnings-as-errors",
    "-enable-testing -enforce-exclusivity=checked -assert-config Debug",
)
"""As scripts/build compiles, with the run-time checks of a debug build."""
