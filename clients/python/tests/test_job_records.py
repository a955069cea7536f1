"""The nodes keep a job's records out of watches, whatever the release of the worker and of the watcher."""

import json
from contextlib import closing
from http.client import HTTPConnection
from urllib.parse import urlsplit

from raftd import Client
from raftd._logs.sessions import RECORDS
from raftd._logs.writes import MAX_ENTRIES
from testbed.node import Node


def test_a_watch_omits_their_entries(node: Node) -> None:
    with (
        Client(node.url, timeout=50) as client,
        closing(HTTPConnection(urlsplit(node.url).netloc, timeout=50)) as watch,
    ):
        watch.request("GET", "/v1/watch?sessions=records/")
        lines = watch.getresponse()
        for suffix in RECORDS:
            for count in MAX_ENTRIES, MAX_ENTRIES + 1:  # The second write is staged.
                client.session(f"records/chat{suffix}").replace(["record"] * count)
        client.session("records/@calls").append_message("message")
        next(line for line in lines if line.startswith((b"event: session_append", b"event: session_extend")))
        data = next(line for line in lines if line.startswith(b"data:"))
        assert json.loads(data[5:])["session"] == "records/@calls"
