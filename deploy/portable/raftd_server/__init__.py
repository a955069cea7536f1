"""The raftd and raftctl binaries. `raftd.local()` looks for them in `bin`, beside this file."""

import os
import signal
import sys
from pathlib import Path
from typing import NoReturn


def raftd() -> NoReturn:
    _execute("raftd")


def raftctl() -> NoReturn:
    _execute("raftctl")


def _execute(name: str) -> NoReturn:
    # Python ignores these signals, and the binary would inherit that.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    binary = str(Path(__file__).with_name("bin") / name)
    os.execv(binary, [binary, *sys.argv[1:]])
