"""The memory that a node spends on the past: etcd's history, and the applied part of the Raft log."""

from base64 import b64encode

import pytest
from testbed.support.callers import api
from testbed.support.commands import run
from testbed.support.etcd import call
from testbed.support.metrics import anonymous_memory, metric, peak_memory
from testbed.support.nodes import start
from testbed.support.waiting import eventually, wait_status

MIB = 1 << 20


def test_applied_entries_leave_memory(started_node):
    node = started_node("--segment-size=64MiB")
    empty = anonymous_memory(node)
    for number in range(600):
        assert api(node).ask("PUT", f"/v1/kv/{number}", "x" * 100_000).status == 201
    eventually("the memory to match the state", lambda: anonymous_memory(node) - empty < 60e6 + 16 * MIB)


def test_a_compaction_returns_memory_to_the_system(started_node):
    node = started_node("--segment-size=64MiB")
    assert call(api(node), "kv/put", key=b"hello").status == 200
    for _ in range(1500):
        assert api(node).ask("PUT", "/v1/kv/large", "x" * 100_000).status in (200, 201)
    full = anonymous_memory(node)
    revision = call(api(node), "kv/put", key=b"hello").json()["header"]["revision"]
    assert call(api(node), "kv/compaction", revision=revision).status == 200
    # The history of /v1 keeps 64 MiB of the 150 MB.
    eventually("the memory to return", lambda: anonymous_memory(node) < full - 50e6, 30)


def test_a_start_keeps_no_value_that_the_log_replaces(started_node):
    node = started_node("--segment-size=64MiB", "--snapshot-entries=600", "--max-history-size=1MiB")
    empty = peak_memory(node)
    assert call(api(node), "kv/put", key=b"hello").status == 200
    for number in range(1500):
        assert api(node).ask("PUT", f"/v1/kv/{number % 600}", "x" * 100_000).status in (200, 201)
    wait_status(node, "to write a snapshot", lambda status: status["snapshot_index"] > 0)
    node.kill()
    start(node)
    eventually("the node to serve", lambda: api(node).get("0").status == 200)
    assert peak_memory(node) - empty < 60e6 + 40 * MIB


@pytest.mark.extended
@pytest.mark.ci
@pytest.mark.parametrize("value_size", [1, 256])
def test_the_history_takes_less_than_it_counts(started_node, value_size):
    # A snapshot would hold a copy of the state while the memory is measured.
    node = started_node("--max-txn-ops=1000", "--segment-size=64MiB", "--snapshot-entries=1000000")
    value = b64encode(bytes(value_size)).decode()
    puts = [{"request_put": {"key": b64encode(b"%20d" % at).decode(), "value": value}} for at in range(1000)]

    def overwrite():
        for _ in range(150):
            assert call(api(node), "kv/txn", success=puts).status == 200
        return anonymous_memory(node), metric(node, "history_size_bytes")

    # The first round fills the structures that have a fixed size.
    allocated, counted = (after - before for before, after in zip(overwrite(), overwrite(), strict=True))
    assert allocated < counted
    assert value_size + 20 < allocated / 150_000 < value_size + 80


def test_a_large_history_is_reported_until_it_is_compacted(programs, member):
    def warnings():
        commands = [["usage"], ["health", "--production"]]
        outputs = [run(programs.raftctl, *words, f"--endpoints={member.url}").output for words in commands]
        return ["no client compacts" in output and "max-history-size" in output for output in outputs]

    def expect(is_reported):
        """`usage` reads the state. `health` reads /v1/cluster, whose response a node reuses for 500 ms."""
        assert warnings()[0] == is_reported
        eventually("both commands to agree", lambda: warnings() == [is_reported, is_reported])

    assert call(api(member), "kv/put", key=b"hello").status == 200
    assert warnings() == [False, False]
    for _ in range(70):
        assert api(member).ask("PUT", "/v1/kv/large", "x" * MIB).status in (200, 201)
    expect(is_reported=True)
    revision = call(api(member), "kv/put", key=b"hello").json()["header"]["revision"]
    assert call(api(member), "kv/compaction", revision=revision).status == 200
    expect(is_reported=False)
