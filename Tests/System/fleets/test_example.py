"""examples/fleet.py, with half of its workers in JavaScript. It kills its workers and checks their logs itself."""

import sys
import time
from runpy import run_path

import pytest
from testbed.programs import REPOSITORY

EXAMPLE = str(REPOSITORY / "examples" / "fleet.py")
LONGEST_SECONDS = 900
"""It needs about 40."""


@pytest.mark.debian("nodejs")
@pytest.mark.timeout(2 * LONGEST_SECONDS)
def test_each_step_is_done_once_while_leaders_are_killed(new_fleet, seed):
    fleet = new_fleet("os")
    example = fleet.start("execv", sys.executable, [sys.executable, EXAMPLE, "--mixed", f"--seed={seed}", *fleet.urls])
    deadline = time.monotonic() + LONGEST_SECONDS
    leader = None
    while fleet.status(example, wait=5) is None:
        leader = fleet.cluster.wait_leader()
        leader.kill()
        fleet.cluster.start([leader])
        assert time.monotonic() < deadline, "a task makes no progress"
    fleet.join(example)
    assert leader, "no leader was killed"


def test_a_lost_step_is_detected(node, client):
    faults = run_path(EXAMPLE)["faults"]
    for step in range(10):
        client.session("task").append(f"total += {step}", f"total={sum(range(step + 1))}")
    assert not faults([node.url], ["task"])
    client.session("task").pop()
    assert faults([node.url], ["task"])
