"""The workers of the last release run through an upgrade, and then new workers finish their queue."""

import os
import re
import sys
from pathlib import Path

import pytest
from testbed.comparison import agreement, contents
from testbed.history import check_out
from testbed.programs import REPOSITORY
from testbed.support.waiting import eventually
from testbed.timings import HANG_SECONDS

from .rolling import HELD_FORMAT, LAST_RELEASE, NEWEST_FORMAT, Plan, hold, wait_format

PROGRAM = Path(__file__).with_name("queue_program.py")


@pytest.mark.nightly(job="upgrades", short=True)
@pytest.mark.parametrize("plan", [Plan(LAST_RELEASE, is_timed=False)], ids=["release"])
def test_new_workers_finish_the_jobs_of_old_ones(plan, programs, old_cluster, spawn, tmp_path):
    cluster = old_cluster()
    released = check_out(LAST_RELEASE, tmp_path / "release")

    def start(role):
        sources = (REPOSITORY if role == "new" else released) / "clients/python/src"
        urls = [node.url for node in cluster.nodes]
        return spawn(sys.executable, "-P", PROGRAM, role, *urls, env=os.environ | {"PYTHONPATH": str(sources)})

    def keys(prefix):
        stored = contents(cluster.wait_leader())
        return {key.removeprefix(prefix): value for key, (value, _) in stored.items() if key.startswith(prefix)}

    def wait_progress():
        done = len(keys("done/"))

        def has_progressed():
            for each in (producer, stopped, killed):
                assert each.process.poll() is None, (each.wait(), each.output)
            return len(keys("done/")) > done + 10

        eventually("the old workers to finish jobs", has_progressed)

    def stop(process):
        process.process.terminate()
        assert process.wait(HANG_SECONDS) == 0, process.output

    producer, stopped, killed = start("produce"), start("old"), start("old")
    wait_progress()
    for limit in (HELD_FORMAT, None):
        for node in cluster.nodes:
            hold(node, limit)
            cluster.restart(node, programs.raftd, HANG_SECONDS)
            wait_progress()
        wait_format(cluster.nodes, limit or NEWEST_FORMAT)
        wait_progress()

    stop(stopped)
    eventually("the other worker to hold the job", lambda: "hangs" in keys("queues/upgrade/live/running/"))
    killed.process.kill()
    stop(producer)
    late = start("late")
    assert late.wait(HANG_SECONDS) == 0, late.output
    states = {state for key in keys("queues/upgrade/") for state in key.split("/")[:2]}
    assert {"ready", "delayed", "failed"} <= states

    new = start("new")
    assert new.wait(HANG_SECONDS) == 0, new.output
    added = re.findall(r"(?m)^added (\S+)", producer.output + late.output)
    assert keys("done/") == {name: name for name in added}
    # Only another old worker would delete the slots of the killed one.
    eventually("the old workers' keys to expire", lambda: all("/live/slots/" in key for key in keys("queues/")))
    agreement(cluster, cluster.nodes)
