"""Changes of the members, and stored conflicts, beside nodes of the last release."""

import pytest
from testbed.cluster import Cluster
from testbed.support.callers import api, peer
from testbed.support.commands import output_of
from testbed.support.healing import until_served
from testbed.support.tokens import Token, require_tokens
from testbed.support.waiting import eventually, wait_voters
from testbed.timings import HANG_SECONDS

from .rolling import LAST_RELEASE, Plan

pytestmark = pytest.mark.nightly(job="release-upgrade", short=True)
beside_the_last_release = pytest.mark.parametrize("plan", [Plan(LAST_RELEASE, is_timed=False)], ids=["release"])


@beside_the_last_release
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


@beside_the_last_release
def test_the_last_release_opens_a_directory_with_a_conflict(plan, old, programs, tmp_path, cleanup):
    cluster = cleanup.enter_context(Cluster.on_free_ports(old, tmp_path, plan.flags, count=2, founders=1))
    cluster.start(timeout=HANG_SECONDS)
    first, second = cluster.nodes
    assert api(first).put("key", "value").status == 201
    second.stop()
    second.peers = [first.cluster_address]
    second.arguments[0] = str(programs.raftd)
    second.start()
    eventually("the conflict to be stored", (second.directory / "conflicts").exists)
    second.stop()
    second.arguments[0] = str(old.raftd)
    second.start()
    eventually("the node to run", lambda: (second.status() or {}).get("role"))
    assert peer(first).change("join", node_id=second.node_id, addr=second.cluster_address).status == 200
    assert until_served(api(second).get, "key").text == "value"
    cluster.restart(second, programs.raftd, HANG_SECONDS)
    eventually("the outdated file to go", lambda: not (second.directory / "conflicts").exists())


@pytest.mark.parametrize("plan", [Plan("0.10", is_timed=False)], ids=["0.10"])
def test_a_token_with_more_than_64_rules_needs_the_upgrade_and_survives_a_rollback(plan, old, programs, old_cluster):
    cluster = old_cluster()
    first, *_, last = cluster.nodes
    admin = require_tokens(first)
    token = Token()
    rules = [f"kv/app{number}/*" for number in range(112)]
    cluster.restart(first, programs.raftd, HANG_SECONDS)
    eventually("the rejection", lambda: "needs release 0.11" in token.create("user", admin, write=rules).text)
    for node in cluster.nodes[1:]:
        cluster.restart(node, programs.raftd, HANG_SECONDS)
    eventually("the token", lambda: token.create("user", admin, write=rules).status < 300)
    for binary, status in [(old.raftd, 403), (programs.raftd, 201)]:
        cluster.restart(last, binary, HANG_SECONDS)
        assert until_served(lambda key: api(last, token.text).put(key, "value"), "app111/key").status == status
