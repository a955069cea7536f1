"""How scripts/prove month judges the time without a successful write."""

import pytest
from testbed.periods import Period, gaps
from tools.month.outages import too_long


@pytest.mark.parametrize(
    ("outages", "blackouts", "violations"),
    [
        pytest.param([(20, 30)], [], [], id="within the limit"),
        pytest.param([(20, 31)], [], [(20, 31)], id="over the limit"),
        pytest.param([(0, 11), (89, 100)], [], [(0, 11), (89, 100)], id="at both ends of the run"),
        pytest.param([(-20, 1), (99, 120)], [], [], id="outside the run"),
        pytest.param([(0, 100)], [], [(0, 100)], id="no write at all"),
        pytest.param([(20, 38)], [(21, 29)], [], id="a blackout extends the limit"),
        pytest.param([(20, 39)], [(21, 29)], [(20, 39)], id="only by its duration"),
        pytest.param([(20, 32)], [(10, 21)], [(20, 32)], id="only by its overlap"),
        pytest.param([(20, 38), (50, 61)], [(21, 29)], [(50, 61)], id="the longest outage hides no other"),
    ],
)
def test_outages_are_limited(outages, blackouts, violations):
    writes = [time for time in range(130, -30, -1) if not any(start < time < end for start, end in outages)]
    found = too_long(gaps(writes, Period(0, 100)), [Period(*each) for each in blackouts])
    assert [outage for outage, _ in found] == violations


def test_only_an_outage_during_a_partial_failure_has_the_longer_limit():
    within, over, outside = Period(10, 31), Period(40, 62), Period(80, 91)
    assert [outage for outage, _ in too_long([within, over, outside], [], [Period(11, 70)])] == [over, outside]
