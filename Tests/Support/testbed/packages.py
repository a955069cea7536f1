"""Packages that a script needs: Debian's, and Python's in a folder of their own under .build."""

import fcntl
import os
import subprocess
import sys
import venv
from pathlib import Path

from .programs import REPOSITORY

ENVIRONMENTS = REPOSITORY / ".build"


def require(name: str, requirements: Path) -> None:
    """Goes on only in an interpreter that has them: else installs them, if that is still to be done, and starts the
    script again there."""
    if Path(sys.prefix) != ENVIRONMENTS / name:
        python = install(name, requirements)
        os.execv(python, [str(python), *sys.orig_argv[1:]])


def install(name: str, requirements: Path) -> Path:
    """The interpreter that has them. Several scripts may ask for it at once."""
    home = ENVIRONMENTS / name
    installed = home / "installed.txt"
    wanted = requirements.read_text()
    ENVIRONMENTS.mkdir(exist_ok=True)
    with open(ENVIRONMENTS / f"{name}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (home / "bin" / "python").exists() or not installed.exists() or installed.read_text() != wanted:
            print(f"installing {' '.join(wanted.split())}", flush=True)
            require_debian()
            venv.create(home, clear=True, with_pip=True)
            try:
                subprocess.run([home / "bin" / "pip", "install", "--quiet", "--requirement", requirements], check=True)
            except subprocess.CalledProcessError as failure:
                raise SystemExit(f"the packages could not be installed: {failure}") from None
            installed.write_text(wanted)
    return home / "bin" / "python"


def require_debian(*packages: str) -> None:
    """Installs those that are missing, of these and of those that all scripts need."""
    if subprocess.run([REPOSITORY / "scripts" / "setup", "--without-swift", *packages]).returncode != 0:
        raise SystemExit(1)
