"""Finding and containing what fills the store."""

from testbed.support.callers import api
from testbed.support.streams import write


def test_usage_shows_the_largest_first(node, raftctl):
    raftctl.connect(node)
    for name, size in ("app%2Fada%2Fchat", 10_000), ("app%2Fbob%2Fchat", 300_000), ("agent:1", 100):
        write(api(node), name, "x" * size)
    assert api(node).put("config/large", bytes(5000)).status == 201
    assert api(node).ask("PUT", "/v1/heaps/image:1", bytes(7000)).status == 201
    sizes = {log["name"]: log["size"] for log in node.get("/v1/sessions?detail=true").json()["sessions"]}
    assert 300_000 < sizes["app/bob/chat"] < 302_000

    usage = raftctl.json("usage")
    assert [usage[kind]["count"] for kind in ("sessions", "keys", "heaps")] == [3, 1, 1]
    assert [(each["prefix"], each["count"]) for each in usage["sessions"]["prefixes"]] == [("app/", 2), ("agent:", 1)]
    assert {log["name"]: log["size"] for log in usage["sessions"]["largest"]} == sizes
    assert all(name in raftctl("usage").text for name in ("app/bob/chat", "config/large", "image:1"))
    narrowed = raftctl("usage", "app/").text
    assert narrowed.index("app/bob/") < narrowed.index("app/ada/") and "agent:" not in narrowed


def test_a_log_at_its_limit_can_only_shrink(started_node):
    caller = api(started_node("--max-session-size=1MiB"))
    text = "x" * 300_000
    revision = write(caller, "runaway", text, text, text)["revision"]
    growths = [("", {"append": [{"data": text}]}), ("", {"set": {"a": text}})]
    for path, document in [*growths, ("/entries", {"code": text, "output_heap": "heap"})]:
        answer = caller.ask("POST", f"/v1/sessions/runaway{path}", json=document)
        assert (answer.status, answer.code) == (413, "log_too_large") and "runaway" in answer.json()["error"]
    stage = {"id": "s", "first_index": 3, "append": [{"data": text}]}
    assert caller.ask("POST", "/v1/sessions/runaway/stage", json=stage).status == 200
    assert caller.ask("POST", "/v1/sessions/runaway", json={"staged": {"id": "s", "count": 1}}).code == "log_too_large"
    assert caller.ask("GET", "/v1/sessions/runaway").json()["revision"] == revision

    write(caller, "other", text)
    write(caller, "runaway", text, truncate=2)
    assert caller.ask("DELETE", "/v1/sessions/runaway/entries?before=1").status == 200
    write(caller, "runaway", text, close=True)
