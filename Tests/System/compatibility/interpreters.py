"""The supported interpreters, and their installation under .build."""

import fcntl
import shutil
import sys
from dataclasses import dataclass, field
from pathlib import Path

from testbed.packages import ENVIRONMENTS, pins
from testbed.support.commands import output_of


@dataclass(frozen=True)
class Interpreter:
    name: str
    conda_package: str | None
    """None for Debian's."""
    lacks: dict[str, str] = field(default_factory=dict)
    """The runtimes and packages that it cannot have, with the reason."""

    @property
    def home(self) -> Path:
        return ENVIRONMENTS / "runtimes" / self.name

    @property
    def executable(self) -> Path:
        return self.home / "python/bin/python" if self.conda_package else Path("/usr/bin/python3")

    @property
    def packages(self) -> Path:
        """A folder for PYTHONPATH, which takes much less CPU time to create than a virtual environment."""
        return self.home / "packages"

    def install(self) -> None:
        """Does nothing if it is installed with the current requirements."""
        wanted = [pin for pin in pins("runtimes") if pin.partition("==")[0] not in self.lacks]
        installed = self.home / "installed.txt"
        self.home.parent.mkdir(parents=True, exist_ok=True)
        with open(f"{self.home}.lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if installed.exists() and installed.read_text().split() == wanted:
                return
            shutil.rmtree(self.home, ignore_errors=True)
            if self.conda_package:
                assert shutil.which("micromamba"), f"Python {self.name} comes from conda-forge: install micromamba"
                create = ["micromamba", "create", "--yes", "--quiet", "--override-channels", "--channel=conda-forge"]
                output_of(*create, "--no-pyc", "--prefix", self.home / "python", self.conda_package, seconds=1800)
            install = [sys.executable, "-m", "uv", "pip", "install", "--python", self.executable]
            # httptools has no wheel for free-threaded Python 3.13, and is then built from source.
            wheels = [] if self.name == "3.13t" else ["--only-binary=:all:"]
            output_of(*install, *wheels, "--target", self.packages, *wanted, seconds=1800)
            installed.write_text("\n".join(wanted))


NO_EAGER_TASKS = {"eager": "eager tasks need Python 3.12", "uvloop-eager": "eager tasks need Python 3.12"}
NO_WHEELS_FOR_3_13T = {
    "eventlet": "greenlet has no wheel for free-threaded Python 3.13",
    "gevent": "gevent has no wheel for free-threaded Python",
    "uvloop": "uvloop has no wheel for free-threaded Python 3.13",
    "uvloop-eager": "uvloop has no wheel for free-threaded Python 3.13",
}
INTERPRETERS = {
    interpreter.name: interpreter
    for interpreter in [
        Interpreter("debian", None, NO_EAGER_TASKS),
        Interpreter("3.11", "python=3.11", NO_EAGER_TASKS),
        # The version of Ubuntu 24.04. It has CPython's issue 124309, and this build lacks time.CLOCK_BOOTTIME.
        Interpreter("3.12.3", "python=3.12.3"),
        Interpreter("3.12", "python=3.12"),
        Interpreter("3.13", "python=3.13.*=*_cp313", {"uvloop-eager": "uvloop cannot create eager tasks there"}),
        Interpreter("3.13t", "python=3.13.*=*_cp313t", NO_WHEELS_FOR_3_13T),
        Interpreter("3.14", "python=3.14.*=*_cp314"),
        Interpreter("3.14t", "python=3.14.*=*_cp314t", {"gevent": "gevent has no wheel for free-threaded Python"}),
        Interpreter("3.15", "python=3.15.*=*_cp315"),
    ]
}
