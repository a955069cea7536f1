"""Followers that get little CPU time, on links that are clear."""

import os
import signal
import time
from collections import Counter

import pytest
from testbed.recorder import Writers
from testbed.support.callers import api
from testbed.support.nodes import roles


@pytest.mark.default_segments
@pytest.mark.extended
def test_large_writes_are_not_rejected_for_congestion(steady_cluster):
    leader, followers = roles(steady_cluster)
    value = os.urandom(900_000)
    with Writers(48, api(leader).connection, lambda client, _: client.put("/v1/kv/key", value)) as writers:
        for running in [0.002] * 25 + [0.01] * 20 + [0.06] * 10:
            for number, seconds in [(signal.SIGSTOP, 0.15), (signal.SIGCONT, running)]:
                for node in followers:
                    node.send_signal(number)
                time.sleep(seconds)
    statuses = Counter(write.status for write in writers.writes)
    assert statuses[200] > 0, statuses
    assert "\nraftd_raft_rejected_writes_total 0\n" in leader.get("/metrics").text, statuses
