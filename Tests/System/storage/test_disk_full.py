"""Disks are filled to the last byte under load, and freed: a follower's, the leader's, and all of them."""

import time
from collections import Counter
from functools import partial

import pytest
from testbed.linearizability.load import Load
from testbed.small_disk import on_small_disks
from testbed.support.callers import api
from testbed.support.nodes import roles
from testbed.support.waiting import eventually
from testbed.terms import doubled_terms
from testbed.timings import HANG_SECONDS, PATIENT_FLAGS

MEBIBYTES = 320
"""Two snapshots with 64 MiB of history each, the log after one, and the preallocated segments."""
FILLING_WRITES = 3000
"""More than the two preallocated segments hold."""
RESUME_SECONDS = 15.0


@pytest.mark.root
@pytest.mark.parametrize(
    ("seconds", "is_timed"),
    [
        pytest.param(5, False, id="short", marks=[pytest.mark.extended, pytest.mark.ci]),
        pytest.param(10, True, id="full", marks=pytest.mark.nightly(job="faults")),
    ],
)
def test_full_disks_lose_nothing_and_writes_resume(tmp_path, cleanup, seconds, is_timed):
    flags = ["--snapshot-entries=2000", *([] if is_timed else PATIENT_FLAGS)]
    cluster, disks = cleanup.enter_context(on_small_disks(tmp_path, MEBIBYTES, flags))
    load = Load(cluster, cluster.nodes, clients=16, rate=600, seed=1, padding=1000)

    def counts():
        return Counter(reads=load.reads, writes=len(load.acknowledged)) + load.failures

    def fill(nodes):
        for node in nodes:
            disks[node.node_id].fill()
        before = counts()
        time.sleep(seconds)
        cluster.wait_for(
            "the preallocated space to be used up",
            lambda: (new := counts() - before)["writes"] >= FILLING_WRITES or new["no_space"],
            HANG_SECONDS,
        )

    def expect(outcomes):
        before = counts()
        time.sleep(seconds)
        if not is_timed:
            cluster.wait_for(str(outcomes), lambda: outcomes <= set(counts() - before), HANG_SECONDS)
        assert outcomes <= set(counts() - before)

    def free(nodes):
        for node in nodes:
            disks[node.node_id].free()
        before = len(load.acknowledged)
        timeout = RESUME_SECONDS if is_timed else HANG_SECONDS
        cluster.wait_for("writes to resume", lambda: len(load.acknowledged) > before, timeout)

    def survive(nodes, outcomes):
        with load:
            time.sleep(1)
            fill(nodes)
            expect(outcomes)
            free(nodes)
            time.sleep(1)
        cluster.wait_ready(timeout=60)
        assert load.verify() == []

    _, followers = roles(cluster)
    survive(followers[:1], {"reads", "writes"})
    survive([cluster.wait_leader()], {"reads", "writes"})
    survive(cluster.nodes, {"reads", "no_space"})
    assert cluster.running == cluster.nodes
    assert doubled_terms([node.log for node in cluster.nodes]) == []


@pytest.mark.root
@pytest.mark.extended
def test_the_log_leaves_space_for_the_snapshot_that_shortens_it(tmp_path, cleanup):
    """The disks hold fewer segments than would make a snapshot due. ReplicaTests.DiskSizeTests draws the sizes."""
    cluster, _ = cleanup.enter_context(on_small_disks(tmp_path, 4, list(PATIENT_FLAGS)))
    for number in range(600):
        write = {"truncate": 0, "append": [{"data": f"{number:20000}"}]}
        send = partial(api(cluster.nodes[number % 3]).ask, "POST", f"/v1/sessions/chat{number % 15}", json=write)
        eventually("a write", lambda send=send: send().status == 200)
    assert not any("cannot write a snapshot" in node.logged for node in cluster.nodes)
