"""--max-format on real nodes. test_rollback.py runs it with the binaries of the last release."""

import json

from testbed.support.callers import api
from testbed.support.commands import output_of
from testbed.support.nodes import grow, start
from testbed.support.waiting import eventually, wait_logged, wait_status


def directory_format(node):
    return json.loads((node.directory / "FORMAT").read_text())["format_version"]


def restart(node, *flags):
    assert node.stop(timeout=60) == 0
    node.start(*flags)
    eventually("the node to be ready", lambda: node.is_ready)


def test_a_held_cluster_is_healthy_and_upgrades_once_the_setting_is_removed(new_cluster):
    cluster = new_cluster(count=2, joins=True)
    holder, other = cluster.nodes
    holder.arguments.append("--max-format=7")
    grow(cluster)

    def settled_health():
        health = other.get("/v1/cluster").json()
        return health["status"] == "healthy" and all(each["log_format"] >= 7 for each in health["members"]) and health

    health = eventually("a healthy cluster", settled_health)
    assert "held at 7 by --max-format (RAFTD_MAX_FORMAT) on node1." in health["format_hold"]
    assert [(member["log_format"], member["held_format"]) for member in health["members"]] == [(7, 7), (7, None)]
    assert [node.status(timeout=60)["held_format"] for node in cluster.nodes] == [7, None]
    table = cluster.status_table()
    assert health["format_hold"] in table and table.count("7 (held)") == 1

    holder.arguments.remove("--max-format=7")
    restart(holder)
    for node in cluster.nodes:
        wait_status(
            node, "to reach format 9", lambda status: (status["log_format"], status["format_hold"]) == (9, None)
        )
        assert directory_format(node) == 9


def test_a_lone_node_rejects_what_needs_a_newer_format_and_never_lowers_it(new_node):
    node = new_node()
    node.start("--max-format=6")
    eventually("the node to be ready", lambda: node.is_ready)
    write = {"append": [{"data": "hello"}]}
    rejected = api(node).ask("POST", "/v1/sessions/chat", json=write)
    assert rejected.status == 503 and "--max-format" in rejected.text
    assert directory_format(node) == 6

    restart(node, "--max-format=7")
    assert api(node).ask("POST", "/v1/sessions/chat", json=write).status in (200, 201)
    assert directory_format(node) == 7

    restart(node, "--max-format=6")
    wait_logged(node, "--max-format 6 cannot lower the disk format: this node keeps format 7")
    assert directory_format(node) == 7


def test_a_restored_or_recovered_directory_keeps_a_held_format(started_cluster, programs, tmp_path):
    cluster = started_cluster("--max-format=7", count=1)
    (node,) = cluster.nodes
    assert api(node).put("key", "value").status == 201
    output_of(programs.raftctl, "backup", tmp_path / "backup", "--endpoints", node.url)
    node.kill()
    node.wipe()
    output_of(programs.raftctl, "restore", tmp_path / "backup", node.data, "--advertise-addr", node.cluster_address)
    assert directory_format(node) == 7
    output_of(programs.raftd, "recover", "--force-single", "--data-dir", node.data, "--yes")
    start(node)
    cluster.wait_ready()
    assert api(node).get("key").text == "value"
    assert directory_format(node) == 7
