"""The program in ../../../examples that is no long run. Tests/System/fleets runs the other."""

import subprocess
import sys
from pathlib import Path

EXAMPLES = Path(__file__).resolve().parents[3] / "examples"


def test_the_explorer_compares_two_branches(urls: list[str]) -> None:
    command = [sys.executable, str(EXAMPLES / "explorer.py"), *urls]
    printed = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout
    assert printed.splitlines() == [
        "trunk ends with 20.000000",
        "mean ends with 1.414216, which is wrong by 0.000002",
        "walk ends with 1.700000, which is wrong by 0.285786",
    ]
