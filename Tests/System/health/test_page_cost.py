"""The first request for /ui does not stall the event loop."""

from pathlib import Path


def test_the_event_loop_does_not_build_the_page(started_node):
    node = started_node()

    def loop_nanoseconds():
        return int(Path(f"/proc/{node.process.pid}/schedstat").read_text().split()[0])

    before = loop_nanoseconds()
    assert node.get("/ui").status == 200
    assert node.get("/livez").status == 200
    assert loop_nanoseconds() - before < 30_000_000
