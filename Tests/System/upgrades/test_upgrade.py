"""A cluster is upgraded node by node under load. On the way, one node returns to the older binary."""

import pytest
from testbed.cluster import Cluster
from testbed.comparison import agreement
from testbed.forked_conversations import send
from testbed.linearizability.load import Load
from testbed.operator import Operator
from testbed.purging import purge, remains

from .mixed_load import MixedLoad
from .rolling import (
    CONTENTS,
    HEAP,
    HELD_FORMAT,
    LAST_RELEASE,
    NEWEST_FORMAT,
    Plan,
    Restarts,
    expect_rejected_directory,
    put_heap,
    wait_format,
    write_conversations,
)

pytestmark = pytest.mark.parametrize(
    "plan",
    [
        pytest.param(Plan(None, is_timed=False), id="short", marks=[pytest.mark.extended, pytest.mark.ci]),
        pytest.param(
            Plan(LAST_RELEASE, is_timed=False),
            id="release",
            marks=pytest.mark.nightly(job="upgrades", short=True),
        ),
        *(
            pytest.param(Plan(LAST_RELEASE, seed=seed), id=f"full-{seed}", marks=pytest.mark.nightly(job="upgrades"))
            for seed in range(1, 6)
        ),
        pytest.param(Plan(LAST_RELEASE, megabytes=1000), id="large", marks=pytest.mark.nightly(job="upgrades")),
    ],
)


def test_a_rolling_upgrade_loses_nothing(plan, old, programs, old_cluster, cleanup):
    cluster = old_cluster()
    first, second, third = cluster.nodes
    conversations = write_conversations(cluster, plan.megabytes)
    restarts = Restarts(cluster)
    mixed = cleanup.enter_context(MixedLoad(cluster, plan.seed))
    mixed.wait_served("before the upgrade")

    def restart(node, binaries):
        restarts.restart(node, binaries)
        mixed.wait_served(f"after {node.node_id} restarted with {binaries.raftd}")

    with Load(cluster, cluster.nodes, clients=8, rate=400, seed=plan.seed) as load:
        for node, binaries in [(first, programs), (second, programs), (first, old), (first, programs)]:
            restart(node, binaries)
        if old != programs:
            assert [node.status(timeout=60)["log_format"] for node in cluster.nodes] == [HELD_FORMAT] * 3
        restart(third, programs)
        wait_format(cluster.nodes, NEWEST_FORMAT)
        assert put_heap(first).status == 201
        if plan.megabytes:
            stream_reply(cluster)
            deleted = conversations.delete_some(first)
            purge(cluster)
            assert remains(cluster, deleted) == []
        # The leader restarts once more, now that all nodes know of the upgrade.
        restart(cluster.wait_leader(), programs)
        if plan.megabytes:
            agreement(cluster, cluster.nodes)
            assert restarts.other_elections == 0
    assert mixed.finish() == []
    assert load.verify() == []
    assert conversations.verify(cluster.nodes) == []
    assert [node.node_id for node in cluster.nodes if node.get(HEAP).body != CONTENTS] == []
    if old != programs:
        expect_rejected_directory(third, old)


def stream_reply(cluster: Cluster) -> None:
    """Every node must stream a bound writer's reply to its end."""
    first = cluster.nodes[0]
    lease = f"reply;{send(first, 'PUT', '/v1/leases/reply', {'owner': 'upgrade', 'ttl': 600})['token']}"
    write = {"writer": True, "append": [{"data": "a token"}]}
    send(first, "POST", "/v1/sessions/reply", write, {"If-Lease": lease})
    send(first, "POST", "/v1/sessions/reply", write | {"close": True}, {"End-Lease": lease})
    for node in cluster.nodes:
        text = node.get("/v1/sessions/reply/stream?live=sse").text
        assert text.count("a token") == 2 and '"streamClosed":true' in text, node.node_id


def test_a_cluster_with_tokens_completes_its_upgrade(plan, old, programs, tmp_path):
    """Members show each other no token."""
    ca = tmp_path / "ca.pem"
    Operator(programs.raftctl, ca).run("cert", "new", ca)
    flags = [*plan.flags, f"--cluster-ca={ca}", "--http-cert=auto"]
    with Cluster.on_free_ports(old, tmp_path, flags, authorities=ca) as cluster:
        cluster.start()
        first = cluster.nodes[0]
        operator = Operator(programs.raftctl, ca, first.operator_token)
        operator.run("token", "create", "administrator", "--admin", "--endpoints", first.url)
        for node in cluster.nodes:
            cluster.restart(node, programs.raftd)
        wait_format(cluster.nodes, NEWEST_FORMAT)
        assert put_heap(first).status == 201
