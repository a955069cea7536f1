"""Transfers whose clients pause. A node has memory for 64 chunks in each direction."""

from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPResponse

import pytest
from testbed.support.heaps import MIB, Transfer, chunk_files, expect, noise, sha256, store
from testbed.support.waiting import eventually

PAUSED = 80


@pytest.fixture
def node(node_clock, started_node):
    """Its limit of 30 s for a paused transfer lasts 150 s. A slower clock would delay each eviction too much."""
    node = started_node()
    with node_clock.at_speed(0.2):
        yield node


def spool_files(node):
    return list((node.directory / "contents").glob("new-spool-*"))


@pytest.fixture
def paused_uploads(node, cleanup):
    """Returns the data, and uploads that have sent its first 300 KB."""
    data, uploads = noise(1, 3 * MIB), []
    for number in range(PAUSED):
        uploads.append(cleanup.enter_context(Transfer(node, "PUT", f"h{number}", f"Content-Length: {len(data)}")))
        uploads[-1].send(data[:300_000])
    eventually("uploads to be evicted", lambda: len(spool_files(node)) >= PAUSED - 64)
    return data, uploads


def test_paused_uploads_delay_nobody_and_store_the_same_chunks(node, paused_uploads):
    data, uploads = paused_uploads
    store(node, "fast", data)
    chunks = chunk_files(node)
    for number, upload in enumerate(uploads):
        sent = 300_000 + number
        upload.send(data[sent:])
        assert upload.answer().json()["digest"] == sha256(data)
        # A body without progress times out after 30 s.
        for paused in uploads[number + 1 :]:
            paused.send(data[sent : sent + 1])
    assert chunk_files(node) == chunks and not spool_files(node)
    expect(node, "h0", data)


def test_aborted_uploads_leave_no_spool_files(node, paused_uploads):
    for upload in paused_uploads[1]:
        upload.socket.close()
    eventually("the spool files to be removed", lambda: not spool_files(node))


def test_a_restart_removes_spool_files(node, paused_uploads):
    node.kill()
    node.start()
    eventually("the spool files to be removed", lambda: not spool_files(node))


def test_paused_downloads_delay_nobody_and_resume(node, cleanup):
    """Each download begins only if earlier ones have given up their memory; those must still complete."""
    data, responses = store(node, "large", noise(1, 8 * MIB)), []
    for number in range(PAUSED):
        download = cleanup.enter_context(Transfer(node, "GET", "large", f"Range: bytes={number}-", is_narrow=True))
        responses.append(cleanup.enter_context(HTTPResponse(download.socket)))
        responses[-1].begin()
    expect(node, "large", data)
    # Concurrently, since a response that is not read for 30 s is reset.
    with ThreadPoolExecutor(PAUSED) as pool:
        assert all(pool.map(lambda number: responses[number].read() == data[number:], range(0, PAUSED, 8)))
