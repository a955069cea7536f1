"""One node under load grows to five and shrinks to one. Clients pause for at most two election timeouts."""

import time

import pytest
from testbed.cluster import Cluster
from testbed.linearizability.load import Load
from testbed.members import join, leave, transfer
from testbed.terms import doubled_terms, elections
from testbed.timings import STEADY_FLAGS, STEADY_SECONDS


@pytest.mark.default_segments
@pytest.mark.parametrize(
    ("seconds", "flags", "election_seconds"),
    [
        pytest.param(1, STEADY_FLAGS, STEADY_SECONDS, id="short", marks=pytest.mark.extended),
        pytest.param(3, [], 0.5, id="full", marks=pytest.mark.nightly(job="faults")),
    ],
)
def test_a_resize_loses_no_write(programs, tmp_path, cleanup, seed, random, seconds, flags, election_seconds):
    cluster = cleanup.enter_context(Cluster.on_free_ports(programs, tmp_path, flags, count=5, founders=1))
    first, *others = cluster.nodes
    logs = [node.log for node in cluster.nodes]
    cluster.start([first])

    def check(change, leaders):
        time.sleep(seconds)
        # The second timeout allows for split votes.
        assert load.take_longest_gap() <= 2 * election_seconds, change
        assert not flags or elections(logs).total() <= leaders, change

    with Load(cluster, [first], clients=16, rate=400, seed=seed) as load:
        check("one node", leaders=1)
        for node in others:
            join(cluster, node, random.choice(cluster.running))
            check(f"{node.node_id} has joined", leaders=1)
        for node, is_leader in zip(random.sample(others, 4), [True, False, True, False], strict=True):
            if is_leader and (leader := cluster.wait_leader()) is not node:
                transfer(node, leader)
            leaders = (cluster.wait_leader() is node) + elections(logs).total()
            leave(node, random.choice(cluster.running))
            check(f"{node.node_id} has left", leaders)
    assert load.verify() + doubled_terms(logs) == []
