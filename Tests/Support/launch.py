"""The launcher of scripts/test, and of scripts/prove/NAME: a pytest suite or a scenario.

Its arguments are the command's path and the command's own arguments."""

import sys
from functools import partial
from importlib import import_module
from pathlib import Path

from runner import command, environment
from runner.suites import SUITES, main_of
from testbed.running import run

del sys.argv[0]
name = Path(sys.argv[0]).name
scenario = name.replace("-", "_")
if name == "test":
    environment.isolate()
    run(command.main)
elif name in SUITES:
    environment.isolate()
    run(partial(main_of, SUITES[name]))
else:
    is_package = (Path(__file__).with_name("scenarios") / scenario).is_dir()
    run(import_module(f"scenarios.{scenario}.command" if is_package else f"scenarios.{scenario}").main)
