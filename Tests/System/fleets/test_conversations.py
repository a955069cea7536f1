"""Twenty workers run an agent of the OpenAI Agents SDK on 200 conversations, each turn under the conversation's lease.
Workers are killed, or paused beyond their lease, and the leader is killed."""

import time
from itertools import count

import pytest

from .conversations import LAST_KEY, STEPS, Findings, Item, Plan, judge, stored_logs

WORKERS = 20


def run(new_fleet, journal, random, seconds, **protection):
    fleet = new_fleet(".conversation_worker")
    plan = Plan(fleet.urls, journal, random.getrandbits(32), time.monotonic() + seconds, **protection)
    observer = fleet.start("observe", plan)
    numbers = count()
    workers = [fleet.start("work", plan, next(numbers)) for _ in range(WORKERS)]

    def victim():
        """A worker that has failed is not chosen, so that it is reported."""
        running = [pid for pid in workers if pid not in fleet.paused and fleet.status(pid) is None]
        return random.choice(running) if running else None

    def pause():
        if pid := victim():
            fleet.pause(pid)

    def replace():
        if pid := victim():
            fleet.kill(pid)
            workers[workers.index(pid)] = fleet.start("work", plan, next(numbers))

    fleet.inject({pause: 1, replace: 3, lambda: fleet.kill_leader(plan.end): 5}, until=lambda second: second >= seconds)
    fleet.cluster.wait_ready()
    fleet.join(*workers)
    fleet.client.put(LAST_KEY, "")
    fleet.join(observer)
    assert journal.records("acknowledged"), "no run succeeded"
    return judge(stored_logs(fleet.client), journal)


@pytest.mark.parametrize(
    "seconds",
    [
        pytest.param(30, id="short", marks=pytest.mark.nightly(job="soak", short=True)),
        pytest.param(60, id="full", marks=pytest.mark.nightly(job="soak")),
    ],
)
def test_each_turn_is_stored_once_and_in_order(new_fleet, journal, random, seconds):
    assert run(new_fleet, journal, random, seconds) == Findings()
    assert journal.records("rejected"), "no fence was shown to hold"


@pytest.mark.nightly(job="soak")
def test_turns_interleave_without_leases(new_fleet, journal, random):
    assert run(new_fleet, journal, random, 30, takes_lease=False).interleaved


@pytest.mark.nightly(job="soak")
def test_unfenced_workers_write_after_their_lease(new_fleet, journal, random):
    assert run(new_fleet, journal, random, 30, is_fenced=False).late_writes


def test_a_lost_item_is_detected(journal):
    items = [Item("turn", step) for step in STEPS]
    for index in range(len(items)):
        journal.record("appended", "chat", index, index + 1)
    journal.record("acknowledged", "chat", "turn")
    assert judge({"chat": items}, journal) == Findings()
    assert judge({"chat": items[:-1]}, journal) == Findings(lost={"turn"})
