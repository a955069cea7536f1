"""A rolling upgrade from a release with an older disk format is not supported, but must not split the data."""

import pytest
from testbed.comparison import agreement, compare_hashes, contents
from testbed.support.callers import api
from testbed.support.commands import output_of
from testbed.support.waiting import eventually
from testbed.timings import HANG_SECONDS

from .rolling import NEWEST_FORMAT, Plan, wait_format

pytestmark = [
    pytest.mark.nightly(job="upgrades"),
    pytest.mark.parametrize("plan", [Plan(release, is_timed=False) for release in ("0.3", "0.6")], ids=lambda p: p[0]),
]


def test_no_ready_node_has_other_data(plan, old, programs, old_cluster):
    cluster = old_cluster("--segment-size=9MiB")
    first, second, third = cluster.nodes
    acknowledged = set()

    def lead(node):
        output_of(old.raftctl, "transfer", node.node_id, "--endpoints", node.cluster_address, "--timeout", "60")

    def write_and_compare(phase):
        """Returns the nodes that have accepted their writes."""
        accepting = []
        for node in cluster.nodes:
            key = f"{phase}/{node.node_id}"
            if api(node).put(key, "value").status == 201:
                acknowledged.add(key)
                accepting.append(node)
            # An old node would skip these entries, or apply them by other rules.
            api(node).ask("POST", f"/v1/sessions/{phase}", json={"append": [{"data": 1}], "keys": keys(key)})
        cluster.wait_caught_up()
        states = [contents(node) for node in cluster.nodes]
        assert states == [states[0]] * 3 and acknowledged <= states[0].keys(), phase
        compare_hashes([node.status() for node in cluster.nodes])
        return accepting

    def keys(key):
        return [{"put": {"key": f"{key}/of-a-log", "value": "value"}}]

    def upgrade(node):
        node.stop(HANG_SECONDS)
        node.arguments[0] = str(programs.raftd)
        node.start()

    eventually("every member's release", lambda: len(first.status()["client_addrs"]) == 3)
    assert api(first).put("before", "value").status == 201
    for node in (first, second):
        upgrade(node)
        eventually("the reason", lambda node=node: (answer := node.ask("/readyz")) and third.node_id in answer.text)
        lead(third)
        assert third in write_and_compare(f"{node.node_id}-follows")
        lead(node)
        assert write_and_compare(f"{node.node_id}-leads") == []
        assert not node.is_ready

    upgrade(third)
    cluster.wait_ready(timeout=HANG_SECONDS)
    wait_format(cluster.nodes, NEWEST_FORMAT)
    assert write_and_compare("finished") == cluster.nodes
    agreement(cluster, cluster.nodes)
