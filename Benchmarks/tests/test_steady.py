"""A run of the steady load includes two whole snapshots of every node."""

import pytest
from benchmarks.loadgen.driver import build
from benchmarks.peers.raftd_system import RaftdSystem
from benchmarks.steady import trial
from benchmarks.steady.snapshots import SnapshotCounter, flags_without_snapshots
from benchmarks.steady.trial import NO_SNAPSHOTS, SteadyLoad, Trial, lacks_snapshots, problems


@pytest.fixture
def small_trial(programs, tmp_path, monkeypatch):
    monkeypatch.setattr(trial, "WARM_UP_SECONDS", 0.1)
    monkeypatch.setattr(RaftdSystem, "flags", ("--snapshot-entries=150",))
    binaries = dict.fromkeys(["raftd", NO_SNAPSHOTS], programs.raftd)

    def create(max_seconds):
        load = SteadyLoad(rate=100, seconds=0.1, max_seconds=max_seconds, keys=10, value_bytes=10)
        return Trial(binaries, build(tmp_path), load)

    return create


def test_only_snapshots_that_began_during_the_run_count():
    counter = SnapshotCounter([10, 10, 10], after=50)
    for indexes in [60, 40, 10], [60, 40, 10], [90, 80, 50]:
        counter.update(indexes)
    assert counter.counts == [2, 1, 0]


@pytest.mark.parametrize("name", ["raftd", "tmpfs", "etcd", "nats"])
def test_every_node_of_every_system_needs_a_snapshot(name):
    assert lacks_snapshots(name, [2, 1, 0])
    assert not lacks_snapshots(name, [1, 1, 1])


@pytest.mark.parametrize("puts, segment_mib", [(1000, 64), (260_000, 76), (10**9, 1024)])
def test_four_segments_hold_the_log_of_a_run_without_snapshots(puts, segment_mib):
    assert f"--segment-size={segment_mib}MiB" in flags_without_snapshots(puts, 1024)


@pytest.mark.debian("gcc")
def test_a_run_waits_for_its_snapshots_and_later_runs_last_as_long(small_trial):
    runs = small_trial(max_seconds=120)
    first = runs.run("raftd")
    assert min(first.snapshots) >= 1
    assert first.succeeded < 100 * 120
    later = runs.run(NO_SNAPSHOTS)
    assert later.snapshots == [0, 0, 0]
    assert runs.min_seconds == int(first.seconds)
    assert later.seconds > runs.min_seconds - 1


@pytest.mark.debian("gcc")
def test_a_run_that_reaches_the_maximum_without_its_snapshots_fails(small_trial):
    runs = small_trial(max_seconds=2)
    assert "a node completed no snapshot; raise --max-seconds" in problems("raftd", runs.run("raftd"))
    assert runs.raftd_seconds is None
