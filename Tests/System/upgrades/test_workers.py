"""The workers of the last release run through an upgrade, and then share their queue with a new one."""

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

    assert "fails" in keys("queues/upgrade/failed/")
    new = start("new")
    eventually("the new worker to finish a job", lambda: "new" in keys("done/").values())
    stop(stopped)
    killed.process.kill()
    stop(producer)
    late = start("late")
    assert late.wait(HANG_SECONDS) == 0, late.output
    added = set(re.findall(r"(?m)^added (\S+)", producer.output + late.output))
    eventually("all jobs to be done", lambda: keys("done/").keys() == added)
    stop(new)
    assert [keys("done/")[name] for name in ("hangs", "fails", "waits", "delayed")] == ["new"] * 4
    eventually("the queue's keys to be deleted", lambda: not keys("queues/"))
    agreement(cluster, cluster.nodes)
