"""Disks that lose what they had synced, as with a cache without a battery or an image that is put back."""

import shutil

from testbed.support.callers import api
from testbed.support.nodes import STEADY, put_without_majority, roles, start
from testbed.support.waiting import wait_logged


def lose_everything_from(text, node):
    """Writes zeros from the text on, in the last segment that holds it."""
    segment = max(file for file in (node.directory / "raft_log").iterdir() if text in file.read_bytes())
    contents = segment.read_bytes()
    segment.write_bytes(contents[: contents.index(text)].ljust(len(contents), b"\0"))


def test_a_follower_that_lost_its_last_write_is_told_of_and_fed(started_cluster):
    # The log goes over to its second segment once that is prepared. A small one is, long before the last write.
    cluster = started_cluster("--max-value-size=64KiB", "--segment-size=128KiB", *STEADY)
    leader = cluster.wait_leader()
    for number in range(1, 21):
        api(leader).put(f"key{number}", f"tail-{number}-" + "x" * 40)
    cluster.wait_caught_up()
    leader, (follower, _) = roles(cluster)
    follower.kill()
    lose_everything_from(b"tail-20-", follower)
    start(follower)
    # Nobody writes meanwhile.
    for node in (follower, leader):
        wait_logged(node, f"the disk of {follower.node_id} has lost acknowledged entries")
    cluster.wait_ready([follower])
    assert api(follower).get("key20", stale=True).text.startswith("tail-20-")
    assert api(follower).put("more", "value").status == 201
    cluster.wait_caught_up()


def test_what_no_majority_held_is_never_served(node_clock, cluster, tmp_path):
    """An older image holds an entry that only this node ever had."""
    forgetful, others, answer = put_without_majority(cluster, node_clock, "key", "never")
    assert answer.status == 504
    for node in cluster.nodes:
        node.kill()
    image = shutil.copytree(forgetful.directory, tmp_path / "image")
    cluster.start(others)
    for number in range(1, 6):
        assert api(others[0]).put(f"key{number}", "right").status == 201
    start(forgetful)
    cluster.wait_caught_up()
    # With one node down, a write needs the acknowledgement of the node that is to forget it.
    third = next(node for node in roles(cluster)[1] if node is not forgetful)
    third.kill()
    assert api(forgetful).put("key6", "right").status == 201
    # The leader must keep its majority: in a new term it would not know what was acknowledged.
    cluster.start([third])
    forgetful.kill()
    forgetful.wipe()
    image.rename(forgetful.directory)
    start(forgetful)
    wait_logged(forgetful, f"the disk of {forgetful.node_id} has lost acknowledged entries")
    cluster.wait_caught_up()
    for node in cluster.nodes:
        assert api(node).get("key", stale=True).status == 404, node.node_id
    assert api(forgetful).get("key5", stale=True).text == "right"
