"""The release programs that the scripts start."""

import os
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[3]


@dataclass(frozen=True)
class Programs:
    """The daemon and its admin tool."""

    raftd: Path
    raftctl: Path

    @classmethod
    def find(cls) -> "Programs":
        return cls(*find_programs("raftd", "raftctl"))


def c_compiler() -> str:
    """The Swift toolchain's clang, or else the system's compiler: Debian's Swift puts no clang in PATH."""
    return shutil.which("clang") or "cc"


def find_simulator() -> Path:
    return find_programs("raftsim")[0]


def find_programs(*names: str) -> list[Path]:
    """The programs in RAFTD_BIN_DIR; without it installs what is missing and builds these programs of this checkout,
    and no others."""
    folder = Path(os.environ.get("RAFTD_BIN_DIR") or _build(names)).resolve()
    programs = [folder / name for name in names]
    for path in programs:
        if not os.access(path, os.X_OK):
            raise SystemExit(
                f"{path} is not there: set RAFTD_BIN_DIR to the folder of the programs, or unset it to build them"
            )
    return programs


def _build(names: tuple[str, ...]) -> str:
    shown = subprocess.run([REPOSITORY / "scripts" / "build", *names], stdout=subprocess.PIPE, text=True)
    if shown.returncode != 0:
        # The script has named the cause, unless it was killed.
        raise SystemExit(1 if shown.returncode > 0 else f"scripts/build was killed by signal {-shown.returncode}")
    return shown.stdout.strip()
