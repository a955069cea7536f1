"""In each round a worker compacts a conversation of the OpenAI Agents SDK. At a random request its run is cancelled,
or it or the leader is killed."""

from random import Random
from signal import SIGKILL

import pytest
from raftd._leases import requests as _leases
from testbed.timings import HANG_SECONDS, PATIENT_FLAGS

from .compactions import LOG, STATE, TTL, History, Round, stored_generation
from .supervisor import TIMEOUT_SECONDS

RELEASE_SECONDS = 1.0


def compact(fleet, journal, plan):
    leader = fleet.cluster.wait_leader(timeout=HANG_SECONDS)
    status = fleet.status(fleet.start("work", fleet.urls, leader.process.pid, plan, journal), wait=HANG_SECONDS)
    if plan.fault == "kill leader":
        leader.kill()
        fleet.cluster.start([leader], HANG_SECONDS)
    if (plan.fault, status) != ("kill worker", -SIGKILL):
        assert status == 0, "the worker has failed or hangs"
    elif holder := fleet.client.holder(LOG):
        # This stands in for the expiry.
        fleet.client._transport.call(_leases.release(LOG, holder.token, TIMEOUT_SECONDS))


@pytest.mark.parametrize(
    ("rounds", "items", "mb", "is_full"),
    [
        pytest.param(10, 3000, 3, False, id="short"),
        pytest.param(30, 20_000, 50, True, id="full", marks=pytest.mark.nightly(job="soak")),
    ],
)
def test_readers_see_the_old_or_the_new_history(new_fleet, journal, seed, rounds, items, mb, is_full):
    random = Random(seed if is_full else 1)
    fleet = new_fleet(".compaction_worker", [] if is_full else PATIENT_FLAGS)
    generation = 0
    log = fleet.client.session(LOG)
    log.write(append=History(generation, 10, 100).items(), set=STATE, ttl=TTL)
    reader = fleet.start("read", fleet.urls)
    for number in range(1, rounds + 1):
        plan = Round.draw(random, number, items, mb * 10**6)
        print(plan)
        compact(fleet, journal, plan)
        allowed = {number} if [number] in journal.records("succeeded") else {number, generation}
        generation = stored_generation(log)
        assert generation in allowed
        assert fleet.status(reader) is None, "the reader has failed"
    slowest = max((seconds for [seconds] in journal.records("cancelled")), default=0)
    print(f"a cancelled run's lease was free after at most {slowest:.2f} s")
    assert slowest <= RELEASE_SECONDS or not is_full


def test_a_lost_item_is_detected(client):
    log = client.session(LOG)
    log.write(append=History(7, 10, 100).items(), set=STATE, ttl=TTL)
    assert stored_generation(log) == 7
    log.pop()
    with pytest.raises(AssertionError, match="the 9 stored items"):
        stored_generation(log)
