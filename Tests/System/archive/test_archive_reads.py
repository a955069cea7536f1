"""Every way of reading a log returns the same before and after it is archived."""

import json
from contextlib import closing

import pytest
from testbed.archive import wait_archived
from testbed.support.callers import api
from testbed.support.metrics import metric
from testbed.support.streams import Reader, stream, write
from testbed.support.waiting import eventually

pytestmark = pytest.mark.extended
TARGETS = [
    "",
    "/entries?limit=1000",
    "/entries?start_after=130&limit=70",
    "/entries?order=desc&fields=index,id,timestamp",
    "/entries?contains=needle",
    "/entries?contains=needle&order=desc&limit=2",
    "/entries?contains=absent",
    "/entries/latest",
    "/stream",
    "/stream?values=true&start_after=130",
]
LAST = "the last message"


def over_mcp(node, name):
    def post(method, **params):
        message = {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}
        answer = api(node).ask("POST", "/mcp", json=message, headers=headers)
        assert '"result"' in answer.text and '"isError":true' not in answer.text, answer
        return answer

    headers = {"Accept": "application/json, text/event-stream"}
    hello = post("initialize", protocolVersion="2025-03-26", capabilities={}, clientInfo={"name": "t", "version": "1"})
    headers["Mcp-Session-Id"] = hello.headers["mcp-session-id"]
    tools = ["list_session_snapshots", "get_latest_session_entry", "get_session"]
    results = {tool: post("tools/call", name=tool, arguments={"session": name}).text for tool in tools}
    return results | {"resource": post("resources/read", uri=f"session:///{name}").text}


def followed(reader):
    """The items of a stream's events, up to the last message."""
    items = []
    while LAST not in json.dumps(items[-1:]):
        items += reader.event("data").data
    return items


def replayed(node, name, revisions):
    """The events of a watch, up to the last write."""
    with closing(Reader(api(node), f"/v1/watch?session={name}&from_revision={revisions[0]}")) as watch:
        assert watch.response.status == 200
        events = []
        while not events or events[-1]["revision"] < revisions[-1]:
            line = watch.response.readline()
            assert line, "the watch has ended"
            if line.startswith(b"data:"):
                events.append(json.loads(line.removeprefix(b"data:")))
        return events


def views(node, name, revisions):
    found = {target: node.get(f"/v1/sessions/{name}{target}") for target in TARGETS}
    assert {answer.status for answer in found.values()} == {200}
    with closing(Reader(api(node), f"/v1/sessions/{name}/stream?live=sse&offset=-1")) as reader:
        found["sse"] = followed(reader)
    return found | over_mcp(node, name) | {"watch": replayed(node, name, revisions)}


@pytest.mark.ci
def test_archiving_changes_no_response(started_cluster):
    """Keys cause the memory pressure, so that all logs are archived without a restart."""
    (node,) = started_cluster("--peers", "", "--max-state-size=8MiB", count=1).nodes
    caller = api(node)
    first = write(caller, "chat", None, 1.5, {"é": ["😀\0\n"]}, set={"title": "a"})["revision"]
    for number in range(5):
        step = {"code": f"needle({number})", "output_heap": f"heap-{number}", "meta": {"cost": number}}
        assert caller.ask("POST", "/v1/sessions/chat/entries", json=step).status == 201
        write(caller, "chat", append=[{"id": f"{number}.{at}", "data": f"{at:01000}"} for at in range(60)])
    assert caller.ask("POST", "/v1/sessions/chat/fork", json={"to": "fork", "through": 200}).status == 200
    assert caller.ask("DELETE", "/v1/sessions/fork/entries?before=10").status == 200
    logs = {name: (first, write(caller, name, "needle" * 300, LAST)["revision"]) for name in ("chat", "fork")}
    before = {name: views(node, name, revisions) for name, revisions in logs.items()}
    assert metric(node, "sessions_archived_bytes") == 0

    for number in range(14):
        assert caller.put(f"filler-{number}", bytes(500_000)).status == 201
    eventually("the archiver", lambda: metric(node, "sessions_archivable_bytes") == 0)
    assert metric(node, "sessions_resident_bytes") < 20_000 < metric(node, "sessions_archived_bytes")
    for name, revisions in logs.items():
        assert views(node, name, revisions) == before[name]


def test_stalled_readers_of_a_large_message_continue(started_cluster, cleanup):
    (node,) = started_cluster("--peers", "", "--archive-after=0", count=1).nodes
    messages = ["first", "".join(f"{number:0100}" for number in range(70_000)), "third"]
    write(api(node), "chat", *messages)
    assert wait_archived(node) > len(messages[1])
    targets = [stream("chat", live="sse", offset=-1), "/v1/sessions/chat/entries?start_after=0&limit=1"]
    events, page = (cleanup.enter_context(closing(Reader(api(node), each, is_narrow=True))) for each in targets)
    assert events.response.status == page.response.status == 200

    write(api(node), "chat", LAST)
    wait_archived(node)
    with closing(Reader(api(node), targets[0])) as other:
        assert followed(other) == [*messages, LAST]
    assert followed(events) == [*messages, LAST]
    assert [entry["data"] for entry in json.load(page.response)["entries"]] == [messages[1]]
