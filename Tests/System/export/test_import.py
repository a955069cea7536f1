"""raftctl import: existing data, invalid input, and files that other tools have saved."""

import gzip

import pytest
from testbed.support.callers import api
from testbed.support.exports import END, HEADER, TIME, encoded, key, log


def test_selection_and_renaming(raftctl):
    records = log("a", 1) + log("ab", 2) + key("ak", "v") + key("b", "w")
    raftctl.load(records, "--prefix=a", "--to-prefix=x")
    raftctl.load(records, "--session=a", "--to-prefix=y")
    raftctl.load(records, "--only=keys", "--to-prefix=z/")
    raftctl.load(records, "--prefix=c", status=2)
    logs = log("x", 1) + log("xb", 2) + log("y", 1)
    assert raftctl.records() == logs + key("xk", "v") + key("z/ak", "v") + key("z/b", "w")


def test_existing_data_is_replaced_only_with_overwrite(raftctl):
    old = log("a", 1, 2) + log("b", 1) + log("c", 1) + log("d", state={"old": 1}) + log("e", ttl=7000)
    new = log("a", 1) + log("b", 1, 2) + log("c", 2) + log("d", state={"new": 1}) + log("e")
    old += key("k", "old", ttl=7000)
    new += key("k", "new") + key("l", "added")
    raftctl.load(old)
    errors = raftctl.load(new, status=3).errors
    assert errors.count("exists with other contents") == 6 and 'line 3: the conversation "b"' in errors
    report = raftctl.load(new, "--skip-existing", "--output=json").json()
    assert (report["skipped"], report["unchanged"], report["complete"]) == (6, 1, True)
    assert raftctl.records() == old + key("l", "added")
    raftctl.load(new, "--overwrite")
    assert raftctl.records() == new


def test_an_invalid_line_is_named_and_nothing_is_written(raftctl):
    # More than raftctl sends at a time.
    valid = encoded(each for number in range(100) for each in key(str(number), "v"))
    session, first, second = log("a", 1, 2)
    for tail, line, cause in [
        (b'{"type": "key",\n', 101, "JSON object"),
        ('{"type":"key","key":"é","value":""}'.encode("cp1252"), 101, "UTF-8"),
        ([{"type": "lease"}], 101, "`type`"),
        ([{"type": "heap"}], 101, "`heap`"),
        (key("k", "v", tll=5), 101, "tll"),
        (key("k", 5), 101, "`value`"),
        (log("n" * 513), 101, "512"),
        ([first], 101, "must follow"),
        ([session, first | {"timestamp": "01/02/2026"}], 102, "`timestamp`"),
        ([session, second, first], 103, "sort"),
        ([session, first, END], 103, "line 101 states 2"),
        ([HEADER | {"version": 2}], 101, "upgrade"),
        ([HEADER, session, first, second], 105, "truncated"),
    ]:
        errors = raftctl.load(valid + (tail if isinstance(tail, bytes) else encoded(tail)), status=1).errors
        assert f"line {line}:" in errors and cause in errors
    assert "empty" in raftctl.load(b"", status=1).errors
    assert "gzip" in raftctl.load(gzip.compress(valid), status=1).errors
    assert raftctl.records() == []


def test_files_that_were_saved_on_windows_or_edited(raftctl):
    records = log("é", "😀\r\n", {"a": 1}) + key("k", "ü")
    text = encoded([HEADER, *records, END]).decode()
    windows = text.replace("\n", "\r\n")
    files = [windows.encode("utf-8-sig")]
    files += [2 * files[-1] + b"\x1a", text.replace("\n", " \n\n\t").strip().encode()]
    files += [encoded(dict(sorted(record.items())) for record in records)]
    for number, file in enumerate(files):
        raftctl.load(file, f"--to-prefix={number}")
        assert raftctl.records(f"--prefix={number}") == log(f"{number}é", "😀\r\n", {"a": 1}) + key(f"{number}k", "ü")


def test_defaults_and_data_that_is_not_strict_json(raftctl):
    lines = rb"""{"type": "session", "session": "a"}
        {"type": "entry", "data": ["\ud800", NaN]}
        {"type": "entry", "index": 7, "timestamp": "2026-01-02T04:04:05.678901+01:00", "data": 1}"""
    raftctl.load(lines)
    session, first, second = raftctl.records()
    assert [session, second] == log("a", 0, 1)[::2] and first["data_text"] == r'["\ud800", NaN]'
    assert "1 unchanged" in raftctl.load(lines).text


@pytest.mark.extended
def test_a_log_over_a_limit_is_rejected_whole_and_the_rest_is_imported(offline, started_node):
    offline.connect(started_node("--max-value-size=16KiB", "--max-append-size=128KiB"))
    offline.load(log("a", "old"))
    fitting = log("c", *["x" * 50_000] * 4)
    records = log("a", 1, "x" * 200_000, 3) + log("b", state={"n" * 513: 0}) + fitting
    errors = offline.load(records, "--overwrite", status=1).errors
    assert "line 3:" in errors and "--max-append-size" in errors and "line 5:" in errors
    assert offline.records() == log("a", "old") + fitting


def test_a_state_with_more_names_than_one_write_sets_is_imported_and_replaced(raftctl):
    for letter in "ab":
        records = log("chat", "hello", state={f"{letter}{number}": 0 for number in range(10_001)})
        raftctl.load(records, "--overwrite")
        assert raftctl.records() == records
    too_many = log("other", state=dict.fromkeys(map(str, range(50_001)), 0))
    assert "limit of 50000 names" in raftctl.load(too_many, status=1).errors


@pytest.mark.extended
def test_a_full_cluster_stops_the_import_and_keeps_no_stage(offline, started_node):
    offline.connect(started_node("--max-state-size=3MiB", "--archive-after=never"))
    errors = offline.load(log("a", *["x" * 500_000] * 10), status=1).errors
    assert "--max-state-size" in errors and "line 1" in errors
    fitting = log("b", *["x" * 500_000] * 4)
    offline.load(fitting)
    assert offline.records() == fitting


@pytest.mark.extended
def test_a_log_larger_than_the_state_limit_is_imported_and_replaced(offline, started_node):
    offline.connect(started_node("--max-state-size=4MiB"))
    for letter in "xy":
        records = log("a", *[f"{number}{letter * 20_000}" for number in range(500)])
        offline.load(records, "--overwrite")
        assert offline.records() == records


def test_a_staged_write_sets_changed_at_without_shortening_the_ttl(node):
    def post(path="", **document):
        return api(node).ask("POST", f"/v1/sessions/a{path}", json=document)

    staged = {"id": "s", "count": 1}
    assert post("/stage", id="s", append=[{"data": 1}]).status == 200
    assert post(changed_at=TIME).status == post(staged=staged, changed_at="yesterday").status == 400
    assert post(staged=staged, changed_at=TIME, ttl=86400).json()["changed_at"] == TIME
    summary = api(node).ask("GET", "/v1/sessions/a").json()
    assert summary["changed_at"] == TIME and summary["expires_in"] > 80000
    assert post(append=[{"data": 2}]).json()["changed_at"] != TIME
