"""How long a lease lasts by its holder's clock, which is a number here."""

import pytest
from raftd import Conflict, Exists, Lease, LeaseLost
from raftd._base.errors import RaftdError
from raftd._http.messages import Answer
from raftd._kv import keys as _keys
from raftd._kv.transactions import transaction
from virtual import Clock

TTL = 15.0
BROKEN = RaftdError("no node answers")


@pytest.fixture
def clock() -> Clock:
    return Clock()


@pytest.fixture
def lease(clock: Clock) -> Lease:
    return Lease("a/b", 91, TTL, asked_at=clock.now, clock=clock)


def test_it_counts_from_before_it_was_asked_for(lease: Lease, clock: Clock) -> None:
    clock.now += 10.0
    asked_at = clock.now
    clock.now += 4.0
    lease._was_renewed(asked_at)
    assert lease.seconds_left == TTL - 4.0


def test_there_is_time_to_try_again(lease: Lease, clock: Clock) -> None:
    renewals = 0
    while not lease.lost:
        clock.now += lease._pause
        lease._was_refused(BROKEN)
        renewals += 1
    assert renewals > 10
    assert TTL <= clock.now - 100.0 < TTL + 0.1
    with pytest.raises(LeaseLost, match="lease a/b: it was not renewed in time") as caught:
        lease.check()
    assert caught.value.__cause__ is BROKEN


def test_what_is_lost_stays_lost(lease: Lease, clock: Clock) -> None:
    clock.now += TTL
    lease._was_renewed(asked_at=clock.now - 1.0)
    assert lease.lost


def test_a_write_has_the_lease_as_its_condition(lease: Lease) -> None:
    with lease._condition(_keys.put("key", "value", expected_revision=7)) as call:
        assert call.request.headers == {"If-Match": '"7"', "If-Lease": "a%2Fb;91"}


def test_a_write_that_finds_it_lost_ends_it(lease: Lease) -> None:
    with pytest.raises(LeaseLost), lease._condition(_keys.put("key", "", None)):
        raise LeaseLost("a node says so")
    assert lease.lost
    with pytest.raises(LeaseLost, match="lease a/b"), lease._condition(_keys.put("key", "", None)):
        pytest.fail("nothing is sent")


def test_the_last_write_ends_it(lease: Lease, clock: Clock) -> None:
    with lease.ending._condition(_keys.put("key", "", None)) as call:
        assert call.request.headers == {"End-Lease": "a%2Fb;91"}
        # A renewal that was under way comes too late. Only the write knows why.
        lease._was_refused(LeaseLost("a node says so"))
        assert lease.is_held
        call.read(Answer(201, body=b'{"revision":7}'))
    clock.now += TTL
    assert not lease.is_held
    assert not lease.lost
    lease.check()


def test_a_last_transaction_ends_it_if_its_conditions_are_met(lease: Lease) -> None:
    for succeeded in ("false", "true"):
        assert lease.is_held
        with lease.ending._condition(transaction([Exists("key")], [], [])) as call:
            call.read(Answer(200, body=b'{"succeeded":%s,"revision":7,"results":[]}' % succeeded.encode()))
    assert not lease.is_held
    assert not lease.lost


def test_a_last_write_that_fails_does_not_end_it(lease: Lease) -> None:
    with pytest.raises(Conflict), lease.ending._condition(_keys.put("key", "", None)):
        raise Conflict("a node says so")
    assert lease.is_held
