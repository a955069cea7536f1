"""raftctl's listings, their notices, and the commands that users know from other tools."""

import json
import os
import re
from contextlib import closing

import pytest
from testbed.support.backups import Raftctl
from testbed.support.callers import api
from testbed.support.commands import read_some, run
from testbed.support.streams import bind, write
from testbed.support.waiting import eventually

pytestmark = pytest.mark.extended

CALL = {"name": "find", "arguments": '{"a":1}'}
SHOWN_CALL = '[call] find({"a":1})'
MESSAGES = [
    ({"role": "user", "content": 'say "hi"'}, "user", 'say "hi"'),
    ({"role": "user", "content": [{"text": "look"}, {"type": "input_image"}]}, "user", "look [image]"),
    ({"role": "assistant", "content": None, "tool_calls": [{"function": CALL}]}, "assistant", SHOWN_CALL),
    ({"type": "function_call", **CALL}, "assistant", SHOWN_CALL),
    ({"type": "function_call_output", "output": "found"}, "tool", "found"),
    ({"type": "reasoning", "summary": [{"text": "hm"}]}, "assistant", "[thinking] hm"),
    ({"type": "user", "message": {"role": "user", "content": "hello"}}, "user", "hello"),
    ({"message": {"role": "user", "content": [{"type": "tool_result", "content": "ok"}]}}, "tool", "ok"),
    ({"author": "planner", "content": {"parts": [{"text": "Rome"}]}}, "planner", "Rome"),
    ({"author": "planner", "content": {"parts": [{"function_response": {"response": [1]}}]}}, "tool", "[1]"),
    ({"role": "\x1b[2J", "content": "a\nb"}, r"\u{1b}[2J", r"a\nb"),
    ({"role": "user", "content": "x" * 300}, "user", "x" * 256 + "… (300 bytes)"),
    ({"other": 1}, "data", '{"other":1}'),
    ("piece", "data", "piece"),
]


@pytest.fixture
def raftctl(programs, tmp_path, node):
    tool = Raftctl(programs, tmp_path)
    tool.connect(node)
    return tool


def rows(result):
    return [re.split(" {2,}", line) for line in result.data.decode().splitlines()]


def test_log_counts_the_entries_that_it_omits(node, raftctl):
    write(api(node), "chat", *range(600))
    write(api(node), "chat", *range(600), close=True)
    assert api(node).ask("DELETE", "/v1/sessions/chat/entries?before=100").status == 200
    for words, lines, notice in [
        ("-o json", 50, "1050 more entries are not shown"),
        ("--stale --limit 1099", 1100, "1 more entry is not shown"),
        ("--follow --limit 2", 2, "1098 more entries are not shown"),
        ("--limit 1100", 1101, ""),
        ("--all -o json", 1100, ""),
    ]:
        result = raftctl("log", "chat", *words.split())
        assert (len(rows(result)), result.errors.partition(":")[0]) == (lines, notice), words


def test_log_shows_role_and_text(node, raftctl):
    write(api(node), "chat", *(data for data, _, _ in MESSAGES))
    write(api(node), "chat", append=[{"data_text": '{"role": "user", "content": "verbatim"}'}])
    head, verbatim, *shown = (row[2:] for row in rows(raftctl("log", "chat")))
    assert (head, verbatim) == (["ROLE", "TEXT"], ["user", "verbatim"])
    assert shown[::-1] == [[role, text] for _, role, text in MESSAGES]

    assert api(node).ask("POST", "/v1/sessions/chat/entries", json={"code": "1", "output_heap": "h"}).status == 201
    assert rows(raftctl("log", "chat", "--limit=1"))[0] == ["INDEX", "TIME", "FROM HEAP", "TO HEAP", "CODE"]
    assert [row[2:] for row in rows(raftctl("log", "chat", "--limit=2"))] == [
        ["ROLE", "FROM HEAP", "TO HEAP", "TEXT"],
        ["step", "-", "h", "1"],
        ["user", "-", "-", "verbatim"],
    ]


def test_a_limit_is_reported_unless_a_script_set_it(node, raftctl, cleanup):
    for name in "ab":
        write(api(node), name, 1, 2)
        assert api(node).put(name, "").status == 201
    for words in map(str.split, ["list", "sessions", "session list --recent", "usage", "log a"]):
        assert "not shown" in raftctl(*words, "--limit=1").errors, words
        assert raftctl(*words, "--limit=2").errors == "", words
        script = raftctl(*words, "--limit=1", "-o", "json")
        assert (len(rows(script)), script.errors) == (1, ""), words
    screen, terminal = (cleanup.enter_context(os.fdopen(end, "rb")) for end in os.openpty())
    assert run(raftctl.binary, "list", "--limit=1", "-ojson", env=raftctl.environment, stderr=terminal).status == 0
    assert b"not shown" in read_some(screen, 60)


def test_list_is_a_verb_unless_it_is_an_argument(node, raftctl):
    bind(api(node), "chat", "hi")
    for noun in "session", "lease":
        assert raftctl.json(noun, "list")["name"] == "chat"
        plural = raftctl(f"{noun}s", "list")
        assert plural.data == b"" and plural.errors.endswith(f"run raftctl {noun}s\n")
    for words in "heaps list --all", "tag list", "log list -o json":
        assert "`list` was taken as" in raftctl(*words.split()).errors
    assert "raftctl backups" in raftctl("backup", "list", status=64).errors
    write(api(node), "listed", "hi")
    matched = raftctl("sessions", "list", "-o", "json")
    assert (matched.json()["name"], matched.errors) == ("listed", "")


def test_del_deletes_a_prefix_in_batches(node, raftctl):
    for batch in range(101):
        puts = [{"put": {"key": f"a&b/{batch}/{number}", "value": ""}} for number in range(100)]
        assert api(node).ask("POST", "/v1/txn", json={"then": puts}).status == 200
    raftctl("put", "a", "kept")
    raftctl("del", "--prefix", "", status=64)
    raftctl("del", "--prefix", "a", "--idempotency-key=k", status=64)
    assert raftctl("del", "a&b/").text == "a&b/ did not exist\n"
    assert raftctl("del", "--prefix", "a&b/").text == "10100 keys deleted\n"
    assert raftctl("list", "--keys-only").text == "a\n"


def test_watch_shows_session_logs_and_heaps(node, raftctl, cleanup):
    raftctl("put", "chat-key", "")
    for name in "other", "chat-1":
        write(api(node), name, {"role": "user", "content": "old"})
    raftctl("tag", "chat-heap", "a=b")
    changes = rows(raftctl("watch", "--sessions", "--heaps", "chat-", "--from-revision=1", "--count=2"))
    assert [change[1:] for change in changes] == [
        ["session_append", "chat-1", "0", "user", "old"],
        ["heap_tags", "chat-heap", 'tags={"a":"b"}'],
    ]
    watch = cleanup.enter_context(closing(raftctl.start("watch", "--sessions", "--count=1", "-o", "json")))
    eventually("a change", lambda: write(api(node), "chat-1", "new") and watch.process.poll() is not None)
    assert (watch.wait(), json.loads(watch.output)["data"]) == (0, "new")


def test_version_needs_no_cluster(programs, tmp_path):
    raftctl = Raftctl(programs, tmp_path)
    assert raftctl("version").text == raftctl("--version").text == f"raftctl {raftctl.json('version')['version']}\n"
