"""The programs of others that the comparison takes, and processes of them."""

import os
import shutil
import subprocess
from pathlib import Path

PACKAGES = {"h2load": "nghttp2-client", "etcd": "etcd-server"}
PATH = f"{os.environ.get('PATH', os.defpath)}:/usr/sbin"


def require_programs() -> None:
    missing = [package for program, package in PACKAGES.items() if shutil.which(program, path=PATH) is None]
    if missing:
        raise SystemExit(f"etcd: programs are missing: apt-get install {' '.join(missing)}")


def find(program: str) -> str:
    return shutil.which(program, path=PATH) or program


def version(program: str, *arguments: str) -> str:
    """The first number with dots in what the program says of itself."""
    done = subprocess.run([program, *arguments], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    words = [word.removeprefix("v") for word in done.stdout.replace("/", " ").split()]
    return next(word for word in words if word[:1].isdigit() and "." in word)


def processor_seconds(pids: list[int]) -> float:
    """What the processes have used of all cores, to the nanosecond."""
    return sum(int(file.read_text().split()[0]) for pid in pids for file in _threads(pid)) / 1e9


def _threads(pid: int) -> list[Path]:
    return list(Path(f"/proc/{pid}/task").glob("*/schedstat"))


def resident_mib(pid: int) -> float:
    return int(Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / (1 << 20)
