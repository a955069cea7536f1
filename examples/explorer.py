"""An agent forks its session at a step, continues on two branches, and compares them.

Usage: python examples/explorer.py [NODE...]

Start three nodes with scripts/cluster first. The agent approximates the square root of 2. Its log has the code of each
step, so any reader can replay the log and resume from the last step, or from an earlier one.
"""

import sys
import time

from raftd import Client, Session

NODES = ["http://127.0.0.1:8001", "http://127.0.0.1:8002", "http://127.0.0.1:8003"]
BEGINNING = ["x = 1.0", "x = x + 1", "x = x * 10  # a mistake"]
LAST_GOOD_STEP = 1
METHODS = {"mean": "x = (x + 2 / x) / 2", "walk": "x = x - 0.1 if x * x > 2 else x + 0.1"}


def resume(log: Session, steps: list[str]) -> float:
    """Replays the log, then runs and records these steps. Returns x."""
    heap: dict[str, float] = {}
    for entry in log.entries():
        exec(entry.code, heap)
    for code in steps:
        exec(code, heap)
        log.append(code, f"x={heap['x']}")
    return heap["x"]


def main() -> None:
    with Client(*(sys.argv[1:] or NODES)) as client:
        trunk = client.session(f"explorer-{time.time_ns()}")
        print(f"trunk ends with {resume(trunk, BEGINNING):.6f}")
        for name, method in METHODS.items():
            branch = trunk.fork(f"{trunk.name}/{name}", through=LAST_GOOD_STEP)
            x = resume(branch, [method] * 3)
            print(f"{name} ends with {x:.6f}, which is wrong by {abs(x - 2**0.5):.6f}")


if __name__ == "__main__":
    main()
