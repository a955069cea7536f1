"""The search for the largest load that a system sustains."""

from collections.abc import Callable, Sequence
from statistics import median_low

ATTEMPTS = 2
"""A load must fail this often, because one stall of the disk fails any load."""


def find_limit(sustains: Callable[[int], bool], first: int, maximum: int, earlier: Sequence[int] = ()) -> int:
    """The largest load that passed, or 0. Takes steps of doubling size until it has passed the limit, then bisects.

    Starts at `first`, or with a small step at the median of the limits of `earlier` rounds."""
    expected = median_low(earlier or [0])
    load = min(expected or first, maximum)
    step = _resolution(load) if expected else load
    passed = 0
    failed = None
    while passed < maximum and (failed is None or failed - passed > _resolution(failed)):
        if any(sustains(load) for _ in range(ATTEMPTS)):
            passed = load
        else:
            failed = load
        load = min(passed + step, maximum) if failed is None else max(failed - step, (passed + failed) // 2)
        step *= 2
    return passed


def _resolution(load: int) -> int:
    return max(10, load // 8)
