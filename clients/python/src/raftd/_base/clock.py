"""Time that goes on while the machine sleeps, as that of a lease does."""

import sys
import time
from collections.abc import Callable
from functools import partial

LINUX_CLOCK_BOOTTIME = 7
"""Python defines the constant only if the headers of its build had it."""


def _best_clock() -> Callable[[], float]:
    try:
        if sys.platform == "linux":
            clock = partial(time.clock_gettime, getattr(time, "CLOCK_BOOTTIME", LINUX_CLOCK_BOOTTIME))
        elif sys.platform == "darwin":
            # time.monotonic() stands still there while the machine sleeps.
            clock = partial(time.clock_gettime, time.CLOCK_MONOTONIC)
        else:
            return time.monotonic
        clock()
    except (AttributeError, OSError):
        return time.monotonic
    return clock


now: Callable[[], float] = _best_clock()
"""Seconds since an arbitrary moment."""
