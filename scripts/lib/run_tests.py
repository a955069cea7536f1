"""Usage: scripts/test [PART…] [--skip PART…] | --filter REGEX | --list

Installs what is missing, builds once, and runs all tests, or these parts. With RAFTD_BIN_DIR set it tests the programs
in that folder, and only the parts `swift` and `mutants` build. The output of each part is kept in .build/test-logs.
A filter that begins with the name of a test target builds only that target, incrementally.
"""

import argparse
import os
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from testbed.packages import install, require_debian
from testbed.programs import REPOSITORY
from testbed.running import Arguments, run
from usual_run.parts import DEBIAN_PACKAGES, ENVIRONMENTS, PARTS, Part
from usual_run.runner import Runner, tell

SWIFT_TESTS = str(REPOSITORY / "scripts" / "lib" / "swift-tests")
LOGS = REPOSITORY / ".build" / "test-logs"


def main() -> int:
    options = parse()
    if options.list:
        for part in PARTS:
            print(f"{part.name:16} {part.lane.name.lower():11} scripts/{part.command}")
        return 0
    if options.filter:
        return run_swift_tests(options.filter)
    began = time.monotonic()
    parts = chosen(options)
    prepare(parts, installs_all=not options.parts)
    failed = Runner(parts, LOGS).run()
    tell(
        "FAILED" if failed else "passed",
        f"{len(failed or parts)} of {len(parts)}",
        began,
        " ".join(p.name for p in failed),
    )
    return 1 if failed else 0


def run_swift_tests(filters: list[str]) -> int:
    """Builds only one test target if every filter begins with its name."""
    targets = {re.split(r"[./]", each)[0] for each in filters}
    known = {folder.name for folder in (REPOSITORY / "Tests").glob("*Tests")}
    arguments = [f"--filter={each}" for each in filters]
    if len(targets) == 1 and targets <= known:
        return subprocess.run([SWIFT_TESTS, "quick", *targets, *arguments]).returncode
    build()
    return subprocess.run([SWIFT_TESTS, "run", *arguments]).returncode


def chosen(options: argparse.Namespace) -> list[Part]:
    parts = [part for part in PARTS if part.name not in options.skip]
    if options.parts:
        return [part for part in parts if part.name in options.parts]
    if os.geteuid() == 0:
        return parts
    print("left out, since they mount file systems and need root:", *(part.name for part in parts if part.needs_root))
    return [part for part in parts if not part.needs_root]


def prepare(parts: list[Part], installs_all: bool) -> None:
    """Installs while it builds."""
    LOGS.mkdir(parents=True, exist_ok=True)
    with ThreadPoolExecutor(1) as pool:
        installing = pool.submit(install_all) if installs_all else None
        if not os.environ.get("RAFTD_BIN_DIR") or any(part.name == "swift" for part in parts):
            build()
        if installing:
            installing.result()
    folder = os.environ.get("RAFTD_BIN_DIR") or subprocess.check_output([SWIFT_TESTS, "path"], text=True).strip()
    os.environ["RAFTD_BIN_DIR"] = os.path.abspath(folder)


def install_all() -> None:
    began = time.monotonic()
    require_debian(*DEBIAN_PACKAGES)
    for name, folder in ENVIRONMENTS.items():
        install(name, REPOSITORY / folder / "requirements.txt")
    tell("done", "install", began)


def build() -> None:
    began = time.monotonic()
    if subprocess.run([SWIFT_TESTS, "build"]).returncode != 0:
        raise SystemExit("scripts/test: the build failed")
    tell("done", "build", began)


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help="only these parts")
    parser.add_argument("--skip", nargs="+", default=[], metavar="PART", help="not these parts")
    parser.add_argument("--filter", action="append", metavar="REGEX", help="only the Swift tests whose names match")
    parser.add_argument("--list", action="store_true", help="show the parts and their commands")
    options = parser.parse_args()
    if unknown := {*options.parts, *options.skip} - {part.name for part in PARTS}:
        parser.error(f"there is no part {', '.join(sorted(unknown))}; --list shows them")
    if options.filter and (options.parts or options.skip):
        parser.error("--filter chooses among the Swift tests, and takes no parts")
    return options


if __name__ == "__main__":
    run(main)
