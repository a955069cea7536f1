"""Each resource is used up; the message must name it, and its advice must work. Bytes: contents/test_heap_room.py."""

import socket
from contextlib import suppress

import pytest
from testbed.client import NoAnswer, NotSent
from testbed.node import Site
from testbed.ports import LOOPBACK
from testbed.small_disk import SmallDisk
from testbed.support.callers import api, refusal
from testbed.support.heaps import QUICK_SWEEPS, delete, noise, put, wait_verdict
from testbed.support.nodes import start
from testbed.support.waiting import eventually, wait_logged

SMALL_SEGMENTS = ["--max-value-size=32KiB", "--segment-size=128KiB"]
VALUE = bytes(30_000)


def fill(write, attempts=1000):
    """Returns the number of successful writes, and the first error."""
    for count in range(attempts):
        if (answer := write(count)).status >= 300:
            return count, answer
    pytest.fail(f"{attempts} writes succeeded")


@pytest.fixture
def few_inodes(started_cluster, cleanup, tmp_path):
    disk = cleanup.enter_context(SmallDisk(tmp_path / "disk", 64, inodes=250))
    (node,) = started_cluster(*SMALL_SEGMENTS, QUICK_SWEEPS, count=1, folders=[disk.path]).nodes
    return node


@pytest.mark.root
def test_heaps_leave_inodes_for_the_log(few_inodes):
    node = few_inodes
    count, rejected = fill(lambda number: put(node, f"h{number}", noise(number, 1000)))
    assert refusal(rejected) == (507, "no_space")
    assert "inodes" in rejected.text and "Delete heaps" in rejected.text
    assert "Delete heaps" in wait_verdict(node, "inodes left")
    assert "\nraftd_disk_inodes 250\n" in node.get("/metrics").text
    assert {api(node).put("key", VALUE).status for _ in range(30)} == {200, 201}

    node.kill()
    start(node)
    eventually("the node to be ready", lambda: node.is_ready)
    assert {delete(node, f"h{number}").status for number in range(count)} == {200}
    eventually("an upload to succeed", lambda: put(node, "again", noise("again", 1000)).status == 201)
    wait_verdict(node, "Healthy")


@pytest.mark.root
def test_inodes_that_other_files_take_are_named(few_inodes):
    node, others = few_inodes, []
    with suppress(OSError):
        for number in range(250):
            (node.data / f"other{number}").touch()
            others.append(node.data / f"other{number}")
    # The write that meets the full disk stays in the log, so its outcome is unknown.
    fill(lambda _: api(node).put("key", VALUE))
    wait_logged(node, "no free inodes")
    assert "other files" in wait_verdict(node, "only 0 inodes left")
    for other in others:
        other.unlink()
    eventually("a write to succeed", lambda: api(node).put("key", VALUE).status == 200)


def test_a_full_state_takes_deletes(started_node):
    caller = api(started_node("--max-state-size=1MiB"))
    _, rejected = fill(lambda number: caller.put(f"key{number}", VALUE))
    assert rejected.status == 507 and "--max-state-size" in rejected.text and "delete" in rejected.text
    assert caller.get("key0").body == VALUE
    for number in range(2):
        assert caller.ask("DELETE", f"/v1/kv/key{number}", headers={"Idempotency-Key": f"d{number}"}).status == 200
    assert caller.put("again", VALUE).status == 201


@pytest.mark.parametrize(
    ("flags", "launcher", "advice"),
    [
        (["--max-connections=8"], (), "raise --max-connections"),
        ([], ("prlimit", "--nofile=128:128"), "raise the limit of file descriptors"),
    ],
    ids=["connections", "descriptors"],
)
def test_connections_leave_descriptors_for_the_log(new_node, cleanup, flags, launcher, advice):
    node = new_node(*SMALL_SEGMENTS, *flags)
    node.site = Site(launcher=launcher)
    start(node)
    eventually("the node to be ready", lambda: node.is_ready)
    writer = cleanup.enter_context(api(node).connection())
    assert writer.request("PUT", "/v1/kv/key", VALUE).status == 201

    def write():
        with suppress(NotSent, NoAnswer):
            return api(node).put("key", "value")

    idle = [cleanup.enter_context(socket.create_connection((LOOPBACK, node.client_port))) for _ in range(200)]
    # New segments need descriptors.
    assert {writer.request("PUT", "/v1/kv/key", VALUE).status for _ in range(20)} == {200}
    rejected = eventually("a response", write)
    assert rejected.status == 503 and "close some" in rejected.text and advice in rejected.text
    for connection in idle:
        connection.close()
    eventually("a write to succeed", lambda: (answer := write()) and answer.status == 200)
