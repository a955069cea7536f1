"""The commands of scripts/prove."""

from functools import partial
from importlib import import_module
from pathlib import Path

from testbed.running import run

from .suites import SUITES, main_of

SCENARIOS = Path(__file__).parents[1] / "scenarios"


def main(command: str) -> None:
    """Runs the pytest suite or the scenario of that name, and exits with its status."""
    name = command.replace("-", "_")
    if command in SUITES:
        run(partial(main_of, SUITES[command]))
    else:
        run(import_module(f"scenarios.{name}.command" if (SCENARIOS / name).is_dir() else f"scenarios.{name}").main)
