"""The test build and the release build (docs/internals/build.md#the-two-builds)."""

import json
import os
import subprocess
from functools import cache
from pathlib import Path

from .programs import REPOSITORY

BUILD_FAILED = 69
"""The exit status after which scripts/test adds nothing to the message of the build."""
TEST_FOLDER = ".build/tests"
# With one job per core, the last large target compiles alone.
TEST_TUNING = (
    "--extra-jobs 2 -warnings-as-errors -wmo -disable-batch-mode -num-threads 2 -no-emit-module-separately-wmo "
    "-index-ignore-system-modules -Xfrontend -disable-llvm-verify -Xfrontend -sil-verify-none"
)
"""Arguments of scripts/lib/swift-options. One compiler run per target and no IR verifiers shorten the build."""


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


def _run(*command: str, **more: str) -> None:
    # SwiftPM plans the build again whenever the environment differs.
    variables = {name: text for name, text in os.environ.items() if not name.startswith(("PYTEST_", "RAFTD_"))}
    if subprocess.run(command, cwd=REPOSITORY, env=variables | more).returncode != 0:
        raise SystemExit(BUILD_FAILED)


@cache
def test_options() -> list[str]:
    """The test build's options of `swift build` and `swift test`."""
    command = [str(REPOSITORY / "scripts/lib/swift-options"), str(REPOSITORY / TEST_FOLDER), *TEST_TUNING.split()]
    options = ["--scratch-path", TEST_FOLDER, "--traits", "FastSimulation", "-debug-info-format", "none"]
    options += subprocess.check_output(command, text=True).splitlines()
    if _lacks_testing_overlay():
        options += ["-Xswiftc", "-Xfrontend", "-Xswiftc", "-disable-cross-import-overlays"]
    return options


@cache
def for_tests(tier: str) -> Path:
    """Makes the targets of the test build that a tier needs, incrementally. Returns the folder of the programs."""
    _run("scripts/setup")
    _run("scripts/lib/swift-build", *test_options(), "--build-tests", RAFTD_TEST_TIER=tier)
    return REPOSITORY / TEST_FOLDER / "debug"


@cache
def for_release() -> Path:
    """Makes the release build and its simulator, incrementally. Returns the folder of the programs."""
    _run("scripts/build", "raftd", "raftctl", "raftsim")
    return REPOSITORY / ".build/release"


def for_nodes(is_quick: bool) -> dict[str, str]:
    """The environment of tests with real nodes. Only the quick tier runs the test build. RAFTD_BIN_DIR overrides."""
    folder = os.environ.get("RAFTD_BIN_DIR") or (for_tests("quick") if is_quick else for_release())
    return {"RAFTD_BIN_DIR": str(Path(folder).absolute())}
