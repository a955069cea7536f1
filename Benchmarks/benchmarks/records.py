"""The results in docs/benchmarks. Each file is from one run, and begins with its environment."""

import argparse
import datetime
import json
import os
import platform
import subprocess
from pathlib import Path
from typing import Any

from testbed.files import replace
from testbed.programs import REPOSITORY

FOLDER = REPOSITORY / "docs" / "benchmarks"
SOURCES = (".", ":!docs", ":!*.md")
"""Git's pathspec of all files except the documentation."""


def add_option(parser: argparse.ArgumentParser, name: str) -> None:
    path = FOLDER / f"{name}.json"
    parser.add_argument("--record", action="store_const", const=path, help=f"write {path.relative_to(REPOSITORY)}")


def read(name: str) -> dict[str, Any]:
    return json.loads((FOLDER / f"{name}.json").read_text())


def write(path: Path, document: dict[str, Any]) -> None:
    replace(path, json.dumps(document, indent=1) + "\n")


def environment(binaries: dict[str, Path]) -> dict[str, Any]:
    """The date, machine and versions, and the last commit that changed a source."""
    cpu = [line for line in Path("/proc/cpuinfo").read_text().splitlines() if line.startswith("model name")]
    return {
        "date": datetime.datetime.now(datetime.UTC).date().isoformat(),
        "commit": git("log", "-1", "--format=%h", "--abbrev=8", "--", *SOURCES),
        "kernel": platform.release().partition("-")[0],
        "cpu": cpu[0].partition(": ")[2] if cpu else platform.machine(),
        "cores": len(os.sched_getaffinity(0)),
        "memory_gib": round(os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / (1 << 30)),
        "versions": {system: version(str(binary), "--version") for system, binary in binaries.items()},
    }


def version(program: str, *arguments: str) -> str:
    """The first number with dots in what the program says of itself."""
    done = subprocess.run([program, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    words = [word.lstrip("v=") for word in done.stdout.replace("/", " ").split()]
    return next(word for word in words if word[:1].isdigit() and "." in word)


def git(*arguments: str) -> str:
    """Empty outside a repository."""
    return subprocess.run(["git", *arguments], cwd=REPOSITORY, stdout=subprocess.PIPE, text=True).stdout.rstrip()
