"""Uploads and downloads that are refused, broken off, slow, or overtaken."""

import pytest
from testbed.support.callers import api, refusal
from testbed.support.heaps import (
    MIB,
    QUICK_SWEEPS,
    Transfer,
    chunk_files,
    compose,
    delete,
    expect,
    get,
    noise,
    put,
    sha256,
    store,
    wait_holding,
)
from testbed.support.nodes import roles
from testbed.support.waiting import eventually

MORE_THAN_THE_BUDGET = 70


def wait_sweeps(node):
    """Until garbage of this moment is gone."""
    store(node, "witness", b"witness")
    delete(node, "witness")
    eventually("two sweeps", lambda: not (node.directory / "contents" / sha256(b"witness")).exists())


def test_a_body_of_unknown_length(started_node):
    node = started_node("--max-heap-size=3MiB")
    with api(node).connection() as client:
        for data in [b"", b"x", noise(1, 3 * MIB)]:
            parts = [data[offset : offset + 70_001] for offset in range(0, len(data), 70_001)]
            assert client.put("/v1/heaps/h", iter(parts)).json()["digest"] == sha256(data)
    assert refusal(put(node, "h", iter([data, b"x"]))) == (413, "heap_too_large")
    with Transfer(node, "PUT", "h", "Transfer-Encoding: chunked") as broken:
        broken.send(b"1\r\nx\r\nno size\r\n")
        assert broken.answer().status == 400
    expect(node, "h", data)


def test_a_refusal_needs_no_body_and_reaches_who_sends_it_anyway(started_node):
    node = started_node("--max-heap-size=32MiB")
    for size, name, value, status in [
        (32 * MIB + 1, "Content-Type", "image/png", 413),
        (32 * MIB, "If-Match", '"1"', 412),
        (32 * MIB, "Content-Encoding", "gzip", 415),
        (32 * MIB, "Content-Range", "bytes 0-1/2", 400),
    ]:
        with Transfer.upload(node, "h", size, f"{name}: {value}") as upload:
            assert upload.first_status() == status
        assert put(node, "h", bytes(size), {name: value}).status == status
    assert chunk_files(node) == []


def test_clients_that_hang_up_leave_nothing(started_node):
    node = started_node(QUICK_SWEEPS)
    data = store(node, "h")
    with Transfer.upload(node, "h", 9 * MIB) as upload:
        upload.send(noise(2))
        eventually("a chunk of it", lambda: node.disk_bytes("contents") > len(data))
    for waits in [True, False] * MORE_THAN_THE_BUDGET:
        with Transfer.upload(node, "h", MIB) as upload, Transfer(node, "GET", "h") as download:
            assert not waits or (upload.first_status(), download.first_status()) == (100, 200)
    expect(node, "h", data)
    store(node, "h", noise(3))
    delete(node, "h")
    wait_holding(0, node)


@pytest.mark.parametrize("headers, status", [([], 200), (["If-None-Match: *"], 412)])
def test_of_two_uploads_one_counts_whole(cluster, headers, status):
    first, second, third = cluster.nodes
    slow = noise(1)
    with Transfer.upload(first, "h", len(slow), *headers) as upload:
        assert upload.first_status() == 100
        upload.send(slow[:-1])
        assert get(third, "h").status == 404
        quick = store(second, "h")
        upload.send(slow[-1:])
        assert upload.answer().status == status
    expect(third, "h", slow if status == 200 else quick)


def test_an_upload_outlives_sweeps_and_its_leader(started_cluster):
    cluster = started_cluster(QUICK_SWEEPS)
    leader, (receiver, other) = roles(cluster)
    data = noise(1)
    with Transfer.upload(receiver, "h", len(data)) as upload:
        upload.send(data[:-1])
        eventually("a chunk of it", lambda: chunk_files(other))
        wait_sweeps(other)
        leader.kill()
        cluster.wait_leader()
        upload.send(data[-1:])
        assert upload.answer().status == 201
    receiver.kill()
    cluster.start([leader])
    expect(leader, "h", data)


def test_a_download_outlives_its_heap(started_node):
    node = started_node(QUICK_SWEEPS)
    # No socket's buffer takes it whole.
    data = store(node, "part") * 12
    assert compose(api(node), "long", *["part"] * 12).status == 201
    with Transfer(node, "GET", "long") as download:
        assert download.first_status() == 200
        delete(node, "long")
        delete(node, "part")
        wait_sweeps(node)
        assert sha256(download.answer().body) == sha256(data)
    wait_holding(0, node)


def test_a_node_that_is_stopped_finishes_its_transfers(node_clock, cluster):
    leader, (other, _) = roles(cluster)
    long, data = store(leader, "long"), noise(1, MIB)
    with Transfer(leader, "GET", "long", is_narrow=True) as download, Transfer.upload(leader, "h", MIB) as upload:
        assert (download.first_status(), upload.first_status()) == (200, 100)
        upload.send(data[:-1])
        with node_clock.slowed():
            leader.ask_to_stop()
            eventually("the node to be stopping", lambda: not leader.is_ready)
            upload.send(data[-1:])
            assert sha256(download.answer().body) == sha256(long)
            assert upload.answer().status == 201
    assert leader.wait_stopped() == 0
    expect(other, "h", data)
