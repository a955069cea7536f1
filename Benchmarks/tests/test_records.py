"""What the comparisons record, and what counts as a peer."""

import json
import os
import sys
from types import SimpleNamespace
from xml.etree import ElementTree

import pytest
from benchmarks import all as all_parts
from benchmarks import chart, records
from benchmarks.comparisons import Comparison
from benchmarks.peers.results import peer_wins, ratio
from benchmarks.peers.rows import SMALL_HISTORY


@pytest.fixture
def folder(tmp_path, monkeypatch):
    """Stands in for the repository, with the records in `docs` and a script that prints its argument."""
    (tmp_path / "measure").write_text('#!/bin/sh\necho ran "$1"\n[ "$1" != bad ] || exit 3\n')
    (tmp_path / "measure").chmod(0o755)
    (tmp_path / "docs").mkdir()
    monkeypatch.setattr(records, "REPOSITORY", tmp_path)
    monkeypatch.setattr(records, "FOLDER", tmp_path / "docs")
    monkeypatch.setattr(all_parts, "SCRIPT", tmp_path / "measure")
    monkeypatch.setattr(all_parts, "PARTS", {"first": ["bad"], "second": ["good"]})
    monkeypatch.setattr(os, "environ", os.environ.copy())
    records.git("init", "--quiet")
    commit()
    return tmp_path


def commit():
    records.git("add", ".")
    records.git("-c", "user.name=Ada", "-c", "user.email=ada@example.com", "commit", "--message=Change")


def measure(monkeypatch, programs, *parts):
    monkeypatch.setattr(all_parts.Programs, "find", lambda: programs)
    monkeypatch.setattr(sys, "argv", ["all", *parts])
    return all_parts.main()


def test_the_other_parts_and_the_chart_follow_a_failed_part(folder, programs, monkeypatch, capfd):
    assert measure(monkeypatch, programs) == 1
    assert capfd.readouterr().out.endswith("ran chart\nFailed: first\n")
    assert (folder / "docs/first.txt").read_text().endswith("ran bad\nFAILED with exit status 3\n")
    assert (folder / "docs/second.txt").read_text().endswith("ran good\n")


def test_a_record_names_the_last_commit_of_the_sources(folder, programs, monkeypatch):
    sources = records.git("rev-parse", "--short=8", "HEAD")
    (folder / "README.md").write_text("committed")
    commit()
    (folder / "docs/second.txt").write_text("not committed")
    assert measure(monkeypatch, programs, "second") == 0
    [record] = (folder / "docs").iterdir()
    assert json.loads(record.read_text().splitlines()[0])["commit"] == sources


@pytest.mark.parametrize("name", ["measure", "new.py"])
def test_uncommitted_sources_are_refused(folder, programs, monkeypatch, name):
    (folder / name).write_text("changed")
    with pytest.raises(SystemExit, match=name):
        measure(monkeypatch, programs)


def test_the_chart_states_each_set_of_conditions_once(folder):
    for name in chart.RECORDS:
        record = {"commit": "b" if name == "streams" else "a", "cpu": "Z80", "cores": 2, "versions": {"raftd": "1.0"}}
        records.write(folder / f"docs/{name}.json", record)
    image = ElementTree.fromstring(chart.draw({"Group": [Comparison("load", "ms", 1, {"A": 2})]}, chart.conditions()))
    captions = [text for text in image.itertext() if "commit" in text]
    assert captions == [f"raftd 1.0, commit {each}, on 2 cores of Z80" for each in "ab"]


def test_the_chart_compares_the_medians_of_raftd_and_its_peers(folder):
    tails = {"raftd": [5, 90, 4], "etcd": [7], "tmpfs": [1]}
    runs = {system: [{"p99_ms": ms} for ms in rounds] for system, rounds in tails.items()}
    record = {"versions": {"etcd": "2"}, "load": {"rate": 1, "keys": 2}, "runs": runs}
    records.write(folder / "docs/steady.json", record)
    assert list(chart.steady_comparisons()) == [Comparison("p99 at 1 puts/s, 2 keys", "ms", 5, {"etcd 2": 7})]


def test_raftd_with_other_flags_is_not_a_peer():
    rates = {"raftd": 20, "etcd": 10, SMALL_HISTORY: 40}
    runs = {name: [SimpleNamespace(rate=rate, p99_ms=1 / rate, max_ms=1 / rate)] for name, rate in rates.items()}
    assert (ratio(runs), peer_wins(runs)) == (2, [])
