"""A key that a claim of disk format 10 has made longer than any API allows."""

from base64 import b64encode

from testbed.support.callers import api
from testbed.support.commands import output_of
from testbed.support.nodes import start
from testbed.support.waiting import wait_status


def test_its_snapshot_opens_and_its_export_is_imported(started_node, programs, tmp_path):
    node = started_node("--max-format=10", "--snapshot-entries=1")
    job = "x" * (4096 - len("queues/mail/live/running/"))
    for folder in "jobs", "live/running":
        key = b64encode(f"queues/mail/{folder}/{job}".encode()).decode()
        assert api(node).ask("POST", "/v3/kv/put", json={"key": key, "value": "e30="}).status == 200
    assert api(node).ask("POST", "/v1/queues/mail/claim", json={"worker": "w", "count": 0}).status == 200
    revision = api(node).put("order", bytes(200_000)).json()["revision"]
    wait_status(node, "to write a snapshot", lambda status: status["snapshot_index"] >= revision - 1)
    node.stop()
    start(node)
    assert 4111 in [len(entry["key"]) for entry in api(node).ask("GET", "/v1/kv").json()["entries"]]

    output_of(programs.raftctl, "export", tmp_path / "export", "--endpoints", node.url)
    assert api(node).ask("DELETE", "/v1/kv/order").status == 200
    output_of(programs.raftctl, "import", tmp_path / "export", "--endpoints", node.url)
    assert len(api(node).get("order").body) == 200_000
