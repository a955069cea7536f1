"""Contents while members come and go."""

from testbed.support.commands import output_of, run
from testbed.support.heaps import chunk_files, expect, store
from testbed.support.waiting import wait_voters


def raftctl(cluster, *words):
    return run(cluster.programs.raftctl, *words, "--endpoints", cluster.endpoints)


def test_contents_outlive_the_node_that_took_them_alone(new_cluster):
    cluster = new_cluster(count=2, joins=True)
    first, second = cluster.nodes
    cluster.start([first])
    data = store(first, "h")
    cluster.start([second])
    wait_voters(cluster, 2)
    assert raftctl(cluster, "leave", "node1").status == 0
    first.kill()
    cluster.wait_leader()
    expect(second, "h", data)


def test_contents_outlive_all_disks_that_are_replaced_in_turn(cluster):
    data = store(cluster.nodes[0], "h")
    for node in cluster.nodes:
        node.kill()
        node.wipe()
        output_of(
            cluster.programs.raftctl, "replace", node.node_id, "--endpoints", cluster.wait_leader().cluster_address
        )
        cluster.start([node])
        wait_voters(cluster, 3)
    expect(cluster.nodes[0], "h", data)


def test_a_copy_that_is_needed_goes_only_by_force(new_cluster):
    cluster = new_cluster()
    full, holder, lost = cluster.nodes
    full.arguments.append("--max-contents-size=1MiB")
    cluster.start()
    data = store(holder, "h")
    lost.kill()
    cluster.wait_leader()
    status, output = raftctl(cluster, "replace", "node3")
    assert status == 1 and "node1 lacks" in output and "--lose-copies" in output
    assert raftctl(cluster, "replace", "node3", "--lose-copies").status == 0
    assert raftctl(cluster, "leave", "node3").status == 0
    expect(full, "h", data)
    status, output = raftctl(cluster, "leave", "node2")
    assert status == 1 and "without node2, no majority would have the contents" in output
    assert raftctl(cluster, "leave", "node2", "--lose-copies").status == 0


def test_recovery_keeps_contents_and_needs_no_space_for_them(cluster, programs):
    survivor = cluster.nodes[0]
    data = store(survivor, "h")
    cluster.wait_caught_up()
    for node in cluster.nodes:
        node.kill()
    output_of(
        programs.raftd, "recover", "--force-single", "--node-id=node1", "--session-db-path", survivor.data, "--yes"
    )
    assert {file.stat().st_nlink for file in chunk_files(survivor)} == {2}
    cluster.start([survivor])
    expect(survivor, "h", data)
    expect(survivor, "new", store(survivor, "new"))
