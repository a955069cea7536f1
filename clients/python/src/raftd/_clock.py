"""Time that goes on while the machine sleeps, as that of a lease does."""

import sys
import time
from collections.abc import Callable
from functools import partial

now: Callable[[], float]
"""Seconds since an arbitrary moment."""

if sys.platform == "linux":
    now = partial(time.clock_gettime, time.CLOCK_BOOTTIME)
elif sys.platform == "darwin":
    # time.monotonic() stands still there while the machine sleeps.
    now = partial(time.clock_gettime, time.CLOCK_MONOTONIC)
else:
    now = time.monotonic
