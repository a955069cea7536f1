"""A log that a crash may leave, and one that it may not."""

import pytest
from testbed.support.callers import api
from testbed.support.nodes import start

FILLING = "x" * 200


@pytest.fixture
def segments(node):
    """Kills the node after some writes. The segments that hold them, in order."""
    for number in range(20):
        api(node).put(f"key{number}", f"value {number} {FILLING}")
    node.kill()
    return [file for file in sorted((node.directory / "raft_log").iterdir()) if FILLING.encode() in file.read_bytes()]


def overwrite(path, offset, data):
    with open(path, "r+b") as file:
        file.seek(offset)
        file.write(data)


def test_a_torn_last_batch_is_cut(node, segments):
    end = len(segments[-1].read_bytes().rstrip(b"\0"))
    overwrite(segments[-1], end - 51, bytes(51))
    start(node)
    assert "truncated a torn write at offset" in node.logged
    assert api(node).get("key18").text.startswith("value 18 ")
    assert api(node).get("key19").status == 404
    assert api(node).put("key19", "again").status == 201


@pytest.mark.smoke
def test_a_flipped_byte_stops_the_start_with_file_and_offset(node, segments):
    # In the first value: many good batches follow, so that no crash explains it.
    overwrite(segments[0], segments[0].read_bytes().index(FILLING.encode()), bytes([ord("x") ^ 1]))
    node.start()
    assert node.process.wait(60) == 65
    assert f"raft_log/{segments[0].name}" in node.logged
    assert "offset " in node.logged
