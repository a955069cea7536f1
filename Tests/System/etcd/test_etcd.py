"""etcd's clients meet nodes that die, backups, and the other API."""

import json

import pytest
from testbed.support.callers import api
from testbed.support.commands import output_of
from testbed.support.etcd import call, etcdctl
from testbed.support.waiting import eventually


@pytest.mark.debian("etcd-client")
def test_events_a_lease_and_the_past_outlive_every_node(cluster, spawn):
    ctl = etcdctl(*cluster.nodes)
    lease = output_of(*ctl, "lease", "grant", 600).split()[1]
    for node in cluster.nodes:
        output_of(*etcdctl(node), "put", "key", node.node_id, f"--lease={lease}")
        assert "[key]" in output_of(*etcdctl(node), "lease", "timetolive", lease, "--keys")
        node.kill()
        cluster.start([node])
        cluster.wait_ready()
    watch = spawn(*ctl, "watch", "key", "--rev=1")
    watch.wait_for("node3")
    output_of(*ctl, "lease", "revoke", lease)
    watch.wait_for("DELETE")
    assert [word for word in watch.output.split() if word.startswith("node")] == ["node1", "node2", "node3"]
    assert "node2" in output_of(*ctl, "get", "key", "--rev=3")


def test_a_lease_is_renewed_at_once_anywhere_and_then_ends(node_clock, cluster):
    def renew_new(node, lease, ttl):
        assert call(api(cluster.nodes[0]), "lease/grant", ID=lease, TTL=ttl).status == 200
        return call(api(node), "lease/keepalive", ID=lease).json()["result"].get("TTL") == str(ttl)

    for number, node in enumerate(cluster.nodes * 5, 100):
        assert renew_new(node, number, 600)
    with node_clock.slowed():
        assert renew_new(node, 3, 3)
        assert call(api(node), "kv/put", key=b"key", lease=3).status == 200
    eventually("the key to end", lambda: api(node).get("key").status == 404)


def test_keys_that_are_no_text_are_listed_and_large_requests_refused(node):
    assert call(api(node), "kv/put", key=b"\xff", value=bytes(1_500_000)).status == 200
    for fields in [{"key": bytes(4097)}, {"key": b"a", "value": bytes(1_600_000)}]:
        assert b"etcdserver: request is too large" in call(api(node), "kv/put", **fields).body
    entries = json.loads(api(node).ask("GET", "/v1/kv?values=false").body)["entries"]
    assert [entry["key_base64"] for entry in entries] == ["/w=="]


@pytest.mark.debian("etcd-client")
def test_a_restored_snapshot_goes_on_at_higher_revisions(programs, member, tmp_path):
    ctl, backup = etcdctl(member), tmp_path / "backup"
    output_of(*ctl, "put", "key", "saved")
    output_of(*ctl, "snapshot", "save", backup)
    member.stop()
    member.wipe()
    output_of(programs.raftctl, "restore", backup, member.directory.parent, "--advertise-addr", member.cluster_address)
    member.start()
    eventually("the node to be ready", lambda: member.is_ready)
    found = json.loads(output_of(*ctl, "get", "key", "-w", "json"))
    assert found["header"]["revision"] > 1_000_000_000 and found["kvs"][0]["mod_revision"] == 2
    assert b"has been compacted" in call(api(member), "kv/range", key=b"key", revision=2).body


def test_the_oldest_contender_leads_whatever_its_name(node):
    for name in b"cba":
        call(api(node), "kv/put", key=b"vote/%c" % name)
    assert json.loads(call(api(node), "election/leader", name=b"vote").body)["kv"]["create_revision"] == "2"
