"""The begin and the end of a script."""

import argparse
import math
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn

from .node import NodeFailure


class Arguments(argparse.ArgumentParser):
    """The arguments of a script, described by its docstring; bad usage ends it with status 64."""

    def __init__(self, usage: str):
        synopsis, description, *_ = usage.split("\n\n")
        words = synopsis.split()
        command = words[1:3] if words[1] in ("scripts/prove", "scripts/measure") else words[1:2]
        super().__init__(prog=" ".join(command), description=description)

    def error(self, message: str) -> NoReturn:
        self.print_usage(sys.stderr)
        self.exit(64, f"{self.prog}: {message}\n")


def positive(text: str) -> float:
    if not 0 < float(text) < math.inf:
        raise argparse.ArgumentTypeError(f"{text} is not a positive number")
    return float(text)


def fresh_folder(name: str) -> Path:
    return Path(tempfile.mkdtemp(prefix=f"raftd-{name}-"))


def conclude(folder: Path, violations: list[str]) -> int:
    """The exit status. The folder with data and logs stays if there are violations, and is named."""
    if violations:
        print("\n".join([f"VIOLATED ({len(violations)}), data and logs are in {folder}", *violations[:20]]))
        return 1
    shutil.rmtree(folder)
    return 0


def run(main: Callable[[], int]) -> None:
    """Runs `main` and exits with its result. SIGTERM unwinds like Ctrl-C, so that what was started is stopped."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    try:
        sys.exit(main())
    except NodeFailure as failure:
        sys.exit(f"error: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
