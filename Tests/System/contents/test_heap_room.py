"""What contents take of a disk, and what happens when there is no more."""

import pytest
from testbed.small_disk import SmallDisk
from testbed.support.callers import api, refusal
from testbed.support.heaps import (
    MIB,
    QUICK_SWEEPS,
    compose,
    delete,
    expect,
    figure,
    noise,
    put,
    store,
    wait_holding,
    wait_verdict,
)
from testbed.support.waiting import eventually


def test_equal_pieces_are_stored_once_also_when_they_shift(node):
    data = store(node, "first", noise(1, 8 * MIB))
    store(node, "same", data)
    assert node.disk_bytes("contents") == len(data)
    expect(node, "shifted", store(node, "shifted", b"in front" + data))
    assert node.disk_bytes("contents") <= len(data) + 2 * MIB


def test_garbage_goes_and_what_is_shared_stays(started_cluster):
    nodes = started_cluster(QUICK_SWEEPS).nodes
    store(nodes[0], "h", noise(1))
    data = store(nodes[1], "h", noise(2))
    compose(api(nodes[2]), "twice", "h", "h")
    delete(nodes[0], "h")
    wait_holding(len(data), *nodes)
    expect(nodes[0], "twice", data + data)
    delete(nodes[0], "twice")
    wait_holding(0, *nodes)
    assert [figure(node, "size_bytes") for node in nodes] == [0, 0, 0]


def test_a_full_majority_refuses_until_heaps_are_deleted(started_cluster):
    nodes = started_cluster("--max-contents-size=4MiB", QUICK_SWEEPS).nodes
    store(nodes[0], "old", noise(1, 3800 << 10))
    assert "Delete heaps" in wait_verdict(nodes[0], "% of --max-contents-size")
    refused = put(nodes[0], "new", noise(2))
    assert refusal(refused) == (507, "no_space")
    assert sum(f"{node.node_id}: its --max-contents-size" in refused.text for node in nodes) >= 2
    assert api(nodes[0]).put("key", "value").status == 201
    delete(nodes[0], "old")
    wait_holding(0, *nodes)
    store(nodes[0], "new")
    wait_verdict(nodes[0], "Healthy")


def test_a_full_member_passes_contents_on_until_its_limit_is_raised(new_cluster):
    cluster = new_cluster()
    full, other, _ = cluster.nodes
    full.arguments.append("--max-contents-size=1MiB")
    cluster.start()
    data = store(full, "h")
    expect(full, "h", data)
    assert full.disk_bytes("contents") <= MIB
    assert "raise its --max-contents-size" in wait_verdict(other, "node1 has no space for heap contents")
    full.arguments[-1] = "--max-contents-size=8MiB"
    cluster.restart(full)
    wait_holding(len(data), full)
    wait_verdict(other, "Healthy")


@pytest.mark.root
def test_a_file_system_without_a_size_is_not_full(started_cluster, cleanup, tmp_path):
    disk = cleanup.enter_context(SmallDisk(tmp_path / "disk", 0))
    assert disk.free_bytes == 0
    (node,) = started_cluster(count=1, folders=[disk.path]).nodes
    expect(node, "h", store(node, "h"))
    wait_verdict(node, "Healthy")


@pytest.mark.root
def test_a_full_disk_costs_nothing_but_uploads(started_cluster, cleanup, tmp_path):
    disk = cleanup.enter_context(SmallDisk(tmp_path / "disk", 16))
    flags = ["--max-value-size=32KiB", "--segment-size=1MiB", "--max-contents-size=1GiB", QUICK_SWEEPS]
    (node,) = started_cluster(*flags, count=1, folders=[disk.path]).nodes
    data = store(node, "old")
    assert refusal(put(node, "new", noise(1, 16 * MIB))) == (507, "no_space")
    assert api(node).put("key", "the log has room left").status == 201
    wait_holding(len(data), node)

    disk.fill()
    assert refusal(put(node, "new", noise(2))) == (507, "no_space")
    expect(node, "old", data)
    disk.free()
    eventually("an upload to be taken", lambda: put(node, "new", noise(2)).status == 201)
    expect(node, "new", noise(2))
