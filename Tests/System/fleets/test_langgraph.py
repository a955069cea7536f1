"""Twenty workers share ten LangGraph threads. Every 5 s a lease's holder is paused."""

import time
from itertools import pairwise

import pytest
from raftd import KeyChange, SessionAppend
from testbed.timings import HANG_SECONDS, STEADY_FLAGS

from .supervisor import LEASE_TTL

WORKERS = 20
THREADS = 10


def saver(client):
    from raftd.langgraph import RaftdSaver  # Too slow for collection.

    return RaftdSaver(client)


def run(new_fleet, random, seconds, is_fenced):
    fleet = new_fleet(".langgraph_worker", STEADY_FLAGS)
    stop_file = fleet.cluster.data / "stop"
    workers = [fleet.start("work", fleet.urls, str(n % THREADS), stop_file, is_fenced) for n in range(WORKERS)]

    def pause_holder():
        if holders := list(fleet.client.holders()):
            fleet.pause(int(random.choice(holders).owner))

    def is_over(second):
        # A worker may be paused after its last write.
        lacks_rejection = is_fenced and not list(fleet.client.list("rejected/"))
        return second > seconds + (HANG_SECONDS if lacks_rejection else 0)

    fleet.inject({pause_holder: 5}, until=is_over)
    time.sleep(LEASE_TTL)
    stop_file.touch()
    fleet.join(*workers)
    return fleet.client


def late_checkpoints(client):
    """Those that were stored after the lease of their run had expired."""
    last = client.put("held/end", "")
    ends = {}
    checkpoints = []
    with client.feed(keys="held/", sessions="langgraph/", from_revision=1) as changes:
        while (change := next(changes)).revision < last:
            if isinstance(change, KeyChange) and change.value is None:
                ends[change.key.removeprefix("held/")] = change.revision
            elif isinstance(change, SessionAppend) and change.entry and "run" in change.entry.data:
                checkpoints.append((f"{change.session} #{change.index}", change.entry.data["run"], change.revision))
    return [name for name, run, revision in checkpoints if revision > ends.get(run, last)]


def branches(client):
    """The checkpoints whose parent is not the previous checkpoint."""
    threads = [saver(client).list({"configurable": {"thread_id": str(n)}}) for n in range(THREADS)]
    return [new.config for thread in threads for new, old in pairwise(thread) if new.parent_config != old.config]


@pytest.mark.parametrize(
    "seconds", [pytest.param(15, id="short"), pytest.param(60, id="full", marks=pytest.mark.nightly(job="soak"))]
)
def test_no_checkpoint_is_stored_after_its_lease(new_fleet, random, seconds):
    client = run(new_fleet, random, seconds, is_fenced=True)
    assert not late_checkpoints(client)
    assert not branches(client)
    assert len(list(client.sessions("langgraph/"))) == THREADS
    assert list(client.list("rejected/")), "no fence was shown to hold"


@pytest.mark.nightly(job="soak")
def test_unfenced_savers_store_late_checkpoints(new_fleet, random):
    client = run(new_fleet, random, 60, is_fenced=False)
    assert late_checkpoints(client) and branches(client)


def test_a_lost_checkpoint_is_detected(client):
    from langgraph.checkpoint.base import empty_checkpoint

    config = {"configurable": {"thread_id": "1", "checkpoint_ns": ""}}
    for run_id in "abc":
        config = saver(client).put(config, empty_checkpoint(), {"run_id": run_id}, {})
    assert not branches(client)
    saver(client).delete_for_runs(["b"])
    assert branches(client) == [config]
