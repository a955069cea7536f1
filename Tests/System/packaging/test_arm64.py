"""An emulated arm64 node among x86-64 nodes. Emulation shows neither Arm's memory ordering nor pages above 4 KiB."""

import json
import platform

import pytest
from testbed.programs import Programs
from testbed.support.callers import api
from testbed.support.commands import output_of
from testbed.support.secure import Authority
from testbed.support.waiting import eventually, wait_voters

from . import systems
from .cross_build import emulated_programs

SLOW_NODE = ["--segment-size=9MiB", "--election-timeout-min=6000", "--election-timeout-max=8000"]
SECONDS = 300

pytestmark = [
    pytest.mark.nightly(job="packaging"),
    pytest.mark.debian(*systems.TOOLS),
    pytest.mark.root,
    pytest.mark.skipif(platform.machine() != "x86_64", reason="needs an x86-64 host"),
]


@pytest.fixture(scope="module")
def emulated(tmp_path_factory) -> Programs:
    return emulated_programs(tmp_path_factory.mktemp("arm64"))


def contents(node, heaps):
    """From the node's own state."""

    def read(target):
        response = api(node).ask("GET", f"/v1/{target}consistency=stale")
        assert response.status == 200
        return response

    lists = {"kv?": "entries", "sessions?detail=true&": "sessions", "heaps?": "results"}
    items = [read(f"{target}limit=1000&").json()[member] for target, member in lists.items()]
    assert all(items)
    return items + [read(f"heaps/{name}?").body for name in heaps]


def test_an_arm64_node_joins_leads_and_swaps_its_directory(emulated, programs, new_cluster, random, tmp_path):
    authority = Authority(programs.raftctl, tmp_path)
    tls = [f"--cluster-ca={authority.file}", "--http-cert=auto"]
    cluster = new_cluster(*tls, *SLOW_NODE, "--snapshot-entries=64", joins=True, authorities=authority.file)
    first, second, arm = cluster.nodes
    arm.arguments[0] = str(emulated.raftd)
    heaps = {}

    def raftctl(binaries, *words):
        at = [f"--endpoints={first.cluster_address}", f"--ca={authority.file}", f"--timeout={SECONDS}"]
        return output_of(binaries.raftctl, *words, *at, seconds=2 * SECONDS)

    def write(binaries, node):
        """Enough entries for a snapshot. Each load verifies its writes on all members."""
        for workload in ("mixed", "sessions"):
            flags = [f"--workload={workload}", "--count=100", "--connections=3", "--output=json"]
            report = json.loads(raftctl(binaries, "bench", *flags))
            assert (report["errors"], len(report["checked"])) == ({}, len(cluster.running))
        name = f"heap-{len(heaps)}"
        heaps[name] = random.randbytes(300_000)
        assert api(node).ask("PUT", f"/v1/heaps/{name}", heaps[name]).status == 201

    def lead(node):
        raftctl(programs, "transfer", node.node_id)
        eventually(f"{node.node_id} to lead", lambda: cluster.wait_leader(timeout=SECONDS) is node)

    def common_contents():
        cluster.wait_caught_up(timeout=SECONDS)
        found = [contents(node, heaps) for node in cluster.nodes]
        assert found[0] == found[1] == found[2] and found[0][3:] == list(heaps.values())
        return found[0]

    for node in (first, second):
        cluster.start([node], timeout=SECONDS)
    wait_voters(cluster, 2)
    write(programs, first)
    cluster.start([arm], timeout=SECONDS)
    wait_voters(cluster, 3)
    lead(arm)
    write(emulated, arm)
    assert cluster.wait_leader() is arm
    before = common_contents()

    # With all nodes down, no peer can make up for a directory that was misread.
    cluster.stop()
    first.arguments[0], arm.arguments[0] = arm.arguments[0], first.arguments[0]
    for node in (first, arm):
        assert any(node.directory.glob("data/*")) and any(node.directory.glob("raft_log/*.segment"))
    cluster.start([first, arm], timeout=SECONDS)
    for node in (first, arm):
        assert api(node).get("bench/00000000").status == 200
        assert contents(node, heaps) == before
    cluster.start([second], timeout=SECONDS)
    lead(first)
    write(programs, first)
    common_contents()
    cluster.stop()
    assert cluster.disorder == []
