"""The search of the streams benchmark."""

import pytest
from benchmarks.streams.limit import find_limit


def search(capacity, earlier, stalled_step=None):
    loads = []

    def sustains(load):
        loads.append(load)
        assert 0 < load <= 6400 and len(loads) < 50
        return load <= capacity and len(loads) - 1 != stalled_step

    return find_limit(sustains, 200, 6400, earlier), loads


@pytest.mark.parametrize("earlier", [[], [0], [6], [150], [800], [6400]])
def test_the_limit_is_found_despite_a_stall_at_any_step(earlier):
    for capacity in [*range(0, 6400, 37), 6400]:
        limit, loads = search(capacity, earlier)
        assert min(capacity - 10, capacity * 7 // 8) <= limit <= capacity
        assert {search(capacity, earlier, step)[0] for step in range(len(loads))} == {limit}


def test_a_later_round_starts_at_the_median_so_far():
    assert search(850, [900, 800, 150]) == (800, [800, 900, 900])


def test_the_search_ends_at_the_maximum():
    assert search(10_000, [5000])[0] == 6400
