"""The release programs that the scripts start."""

import os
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
    try:
        shown = subprocess.run(
            [REPOSITORY / "scripts" / "build", *names], check=True, stdout=subprocess.PIPE, text=True
        )
    except subprocess.CalledProcessError as failure:
        raise SystemExit(f"the build failed: {failure}") from None
    return shown.stdout.strip()
