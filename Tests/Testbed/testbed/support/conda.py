"""Binaries that Debian lacks, from conda-forge."""

import fcntl
import os
import shutil

import pytest

from testbed.programs import REPOSITORY

from .commands import output_of


def require_conda(name, binaries, packages):
    """Unless all binaries are in PATH, installs the packages once into .build/`name` and adds them to PATH."""
    if all(map(shutil.which, binaries)):
        return
    home = REPOSITORY / ".build" / name
    home.parent.mkdir(exist_ok=True)
    with open(f"{home}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (home / "installed").exists():
            if not shutil.which("micromamba"):
                pytest.fail(f"install {', '.join(packages)}, or micromamba to fetch them", pytrace=False)
            shutil.rmtree(home, ignore_errors=True)
            create = ["micromamba", "create", "--yes", "--override-channels", "--channel=conda-forge"]
            output_of(*create, "--prefix", home, *packages, seconds=1800)
            (home / "installed").touch()
    os.environ["PATH"] = f"{home}/bin:{os.environ['PATH']}"
