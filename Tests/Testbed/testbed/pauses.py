"""Finds tests that race a timer, by pausing the test process at random while its nodes keep running.

    pytest -p testbed.pauses -n 6 PATH

Without -n, an interactive shell takes the first pause for Ctrl-Z. RAFTD_TEST_SEED repeats the schedule of each worker,
but not the statements that it interrupts. The output of a failed test lists its pauses.
"""

import os
import sys
import time
from collections.abc import Iterator
from random import Random
from signal import SIGCONT, SIGSTOP

import pytest

from . import children

RUNNING_SECONDS = (0.0, 3.0)
PAUSED_SECONDS = (1.0, 5.0)


@pytest.fixture(scope="session", autouse=True)
def random_pauses(seed: int, worker_id: str) -> Iterator[None]:
    pauser = children.start([sys.executable, "-m", __name__, str(os.getpid()), f"{seed}/{worker_id}"])
    yield
    children.interrupt(pauser)


def pause_repeatedly(pid: int, random: Random) -> None:
    try:
        while True:
            time.sleep(random.uniform(*RUNNING_SECONDS))
            seconds = random.uniform(*PAUSED_SECONDS)
            os.kill(pid, SIGSTOP)
            print(f"{time.strftime('%T')} paused for {seconds:.1f} s", file=sys.stderr)
            time.sleep(seconds)
            os.kill(pid, SIGCONT)
    except KeyboardInterrupt:
        os.kill(pid, SIGCONT)


if __name__ == "__main__":
    pause_repeatedly(int(sys.argv[1]), Random(sys.argv[2]))
