"""Changes as raftd writes them."""

import json
from datetime import UTC, datetime
from typing import Any

import pytest
from raftd import Entry, Event, KeyChange, SessionAppend
from raftd._watch.changes import Changes
from raftd._watch.events import ALL

ENTRY = {
    "timestamp": "2026-12-19T04:50:16.790Z",
    "input_heap": None,
    "output_heap": "heap",
    "output_fs": None,
    "code": "x = 1",
    "meta": {"status": "ok"},
}
TIME = datetime(2026, 12, 19, 4, 50, 16, 790_000, UTC)


@pytest.mark.parametrize(
    ("name", "members", "event"),
    [
        ("delete", {"key": "a", "expired": True}, KeyChange("a", None, 7, expired=True)),
        (
            "session_append",
            {"session": "a", "index": 3, **ENTRY},
            SessionAppend("a", 3, Entry(3, None, "heap", None, "x = 1", TIME, {"status": "ok"}), 7),
        ),
    ],
)
def test_it_is_read(name: str, members: dict[str, Any], event: Event) -> None:
    changes = Changes(ALL, None, sessions="")
    changes.take(f"event: {name}\nid: 7.0\ndata: {json.dumps({**members, 'revision': 7})}\n\n".encode())
    assert list(changes.events) == [event]
