"""The pytest suites under Tests."""

import os
import sys
from pathlib import Path
from typing import NoReturn

from .packages import install, require_debian
from .programs import REPOSITORY, find_programs


def run_suite(usage: str | None, folder: str, programs: list[str], debian: list[str]) -> NoReturn:
    """Becomes pytest in Tests/`folder`, with the script's arguments, once the programs and packages are there."""
    if "--help" in sys.argv:
        print(usage, end="")
        sys.exit(0)
    suite = REPOSITORY / "Tests" / folder
    require_debian(*debian)
    python = install(Path(sys.argv[0]).name, suite / "requirements.txt")
    os.environ["RAFTD_BIN_DIR"] = str(find_programs(*programs)[0].parent)
    os.chdir(suite)
    os.execv(python, [str(python), "-B", "-m", "pytest", *sys.argv[1:]])
