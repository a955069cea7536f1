"""What the comparisons record, and what counts as a peer."""

import json
from types import SimpleNamespace

from benchmarks import chart, records
from benchmarks.comparisons import Comparison
from benchmarks.peers.results import peer_wins, ratio


def document(version, name, **tails):
    row = {"load": {"rate": 1, "keys": 2}, "runs": {key: [{"p99_ms": ms} for ms in tails[key]] for key in tails}}
    return {"versions": {"etcd": version}, "problems": [f"{name}, with {version}"], "rows": {name: row}}


def test_other_rows_keep_their_figures_versions_and_problems(tmp_path, monkeypatch):
    monkeypatch.setattr(chart, "FOLDER", tmp_path)
    path = tmp_path / "steady.json"
    records.write(path, document("1", "a", raftd=[1], nats=[1]))
    records.write(path, document("2", "b", raftd=[5, 90, 4], etcd=[7], baseline=[1]))
    records.write(path, document("3", "a", raftd=[2], etcd=[3]))
    records.write(path, document("4", "without a peer", raftd=[2], baseline=[3]))
    title = "p99 at 1 puts/s, 2 keys"
    expected = [Comparison(title, "ms", 2, {"etcd 3": 3}), Comparison(title, "ms", 5, {"etcd 2": 7})]
    assert list(chart.steady_comparisons()) == expected
    assert json.loads(path.read_text())["problems"] == ["b, with 2", "a, with 3", "without a peer, with 4"]


def test_the_baseline_is_not_a_peer():
    rates = {"raftd": 20, "etcd": 10, "baseline": 40}
    runs = {name: [SimpleNamespace(rate=rate, p99_ms=1 / rate, max_ms=1 / rate)] for name, rate in rates.items()}
    assert (ratio(runs), peer_wins(runs)) == (2, [])
