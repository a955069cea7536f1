"""Installs the Debian and Python packages that a test or script needs."""

import fcntl
import importlib
import os
import re
import subprocess
import sys
import tomllib
from functools import cache
from importlib import metadata
from pathlib import Path

from .programs import REPOSITORY

ENVIRONMENTS = REPOSITORY / ".build"
PROJECT = REPOSITORY / "pyproject.toml"


def pins(group: str) -> list[str]:
    """The requirements of a dependency group, each as NAME==VERSION."""
    entries = tomllib.loads(PROJECT.read_text())["dependency-groups"][group]
    return [pin for entry in entries for pin in ([entry] if isinstance(entry, str) else pins(entry["include-group"]))]


@cache
def require(group: str) -> Path:
    """Installs a dependency group into .venv, unless this interpreter has it. Returns the interpreter.

    TESTBED_UNPINNED marks an environment that has other versions on purpose."""
    if os.environ.get("TESTBED_UNPINNED"):
        return Path(sys.executable)
    with open(PROJECT) as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if missing := [pin for pin in pins(group) if not _is_installed(pin)]:
            if Path(sys.prefix).resolve() != (REPOSITORY / ".venv").resolve():
                raise SystemExit(f"{sys.executable} lacks {missing[0]}: install the group `{group}` of {PROJECT}")
            print(f"Installing the dependency group `{group}`", file=sys.stderr, flush=True)
            command = [sys.executable, "-m", "uv", "pip", "install", "--quiet", "--python", sys.executable]
            if subprocess.run([*command, "--group", group], cwd=REPOSITORY).returncode != 0:
                raise SystemExit(f"the dependency group `{group}` could not be installed; is PyPI reachable?")
    importlib.invalidate_caches()
    return Path(sys.executable)


def require_debian(*packages: str) -> None:
    """Installs those that are missing, of these and of those that all scripts need."""
    if subprocess.run([REPOSITORY / "scripts" / "setup", "--without-swift", *packages]).returncode != 0:
        raise SystemExit(1)


def _is_installed(pin: str) -> bool:
    name, version = re.sub(r"\[.*]", "", pin).split("==")
    return any(each.version == version for each in metadata.distributions(name=name))
