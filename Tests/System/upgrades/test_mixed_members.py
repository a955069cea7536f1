"""Changes of the members beside nodes of the last release."""

import pytest
from testbed.support.commands import output_of
from testbed.support.waiting import wait_voters
from testbed.timings import HANG_SECONDS

from .rolling import LAST_RELEASE, Plan


@pytest.mark.nightly(job="upgrades", short=True)
@pytest.mark.parametrize("plan", [Plan(LAST_RELEASE, is_timed=False)], ids=["release"])
def test_a_member_leaves_through_every_pair_of_releases(plan, old, programs, old_cluster):
    cluster = old_cluster()
    older, newer, subject = cluster.nodes
    cluster.restart(newer, programs.raftd, HANG_SECONDS)
    for leader in (older, newer):
        for entry in (older, newer):
            for tool in (old.raftctl, programs.raftctl):
                endpoints = ["--endpoints", entry.cluster_address, "--timeout", "60"]
                output_of(tool, "transfer", leader.node_id, *endpoints)
                output_of(tool, "leave", subject.node_id, *endpoints)
                assert subject.node_id not in leader.status()["peer_addrs"]
                output_of(tool, "join", subject.node_id, subject.cluster_address, *endpoints)
                wait_voters(cluster, 3)
