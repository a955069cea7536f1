"""Usage: scripts/prove crash-points [--short | --every N] [--workload NAME [--state K]] [--list]

Stops scripted workloads at every crash point of the disk and has a node start there; then turns every bit of sealed
files over. --short takes a fixed part of the states, --state the one that a failure named. Exit status 1 if a promise
broke.
"""

import os
import sys

from testbed.programs import find_simulator
from testbed.running import run


def main() -> int:
    if "--help" in sys.argv:
        print(__doc__)
        return 0
    simulator = find_simulator()
    os.execv(simulator, [str(simulator), "crash-points", *sys.argv[1:]])


if __name__ == "__main__":
    run(main)
