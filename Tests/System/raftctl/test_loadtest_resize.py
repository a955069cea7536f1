"""The load test's account of what each change of membership costs, against a simulated load."""

import math
from bisect import bisect_right
from collections import Counter
from itertools import pairwise

from load_test.changes import Change, Resize
from load_test.steps import Step, Trace

MS = 10**6
INTERVAL = 100 * MS
BEGAN = 7 * 10**12
"""The monotonic clock at the start of the load."""


def traced(operations, end):
    """Each operation has the time of its end, its latency or None if it failed, and its number of retries."""
    intervals = []
    for index in range(end // INTERVAL + 1):
        ended = [(latency, retries) for at, latency, retries in operations if at // INTERVAL == index]
        latencies = Counter(latency for latency, _ in ended)
        failed = latencies.pop(None, 0)
        retried = sum(retries for _, retries in ended)
        intervals.append({"latencies_ns": sorted(latencies.items()), "failed": failed, "retried": retried})
    acknowledged = [0, *sorted(at for at, latency, _ in operations if latency), end]
    return Trace(BEGAN, [[start, stop] for start, stop in pairwise(acknowledged) if stop - start >= MS], intervals)


def resize_of(requests, operations, end):
    changes = [Change("join", "node4", False, BEGAN + at, BEGAN + at + 30 * MS) for at in requests]
    return Resize(Step({}, traced(operations, end)), changes)


def test_each_change_is_charged_with_its_own_gap_latency_and_failures(random):
    for _ in range(20):
        requests = [(1200 * number + random.randrange(100)) * MS for number in range(1, 5)]
        end = requests[-1] + 1000 * MS
        # A gap begins with the last acknowledgment before it, which may precede the request.
        starts = [at + random.choice([-2, 0, 500]) * MS for at in requests]
        gaps = [(start, start + random.randint(10, 400) * MS) for start in [300 * MS, *starts]]
        times = [at for at in range(0, end, MS) if not any(start < at < stop for start, stop in gaps)]
        operations = [(at, random.randint(1, 500) * MS, random.random() < 0.01) for at in times]
        operations += [(random.randrange(end), None, random.randrange(4)) for _ in range(random.randrange(30))]

        document = resize_of(requests, operations, end).json
        first_intervals = [at // INTERVAL for at in requests]
        for part, cost in enumerate([document["baseline"], *document["changes"]]):
            own = [each for each in operations if bisect_right(first_intervals, each[0] // INTERVAL) == part]
            latencies = sorted(latency for _, latency, _ in own if latency)
            start, stop = gaps[part]
            assert (cost["longest_gap_at_ms"], cost["longest_gap_ms"]) == (start / MS, (stop - start) / MS)
            assert cost["p99_ms"] == latencies[math.ceil(len(latencies) * 99 / 100) - 1] / MS
            assert cost["max_ms"] == latencies[-1] / MS
            assert cost["failed"] == len(own) - len(latencies)
            assert cost["retried"] == sum(retries for *_, retries in own)
        assert [(each["requested_at_ms"], each["duration_ms"]) for each in document["changes"]] == [
            (at / MS, 30) for at in requests
        ]


def test_a_change_without_a_completed_operation_has_no_p99():
    operations = [(at, 2 * MS, 0) for at in range(0, 200 * MS, MS // 2)] + [(700 * MS, None, 9)]
    assert resize_of([200 * MS], operations, 800 * MS).rows == [
        ["none (baseline)", "-", "<1", "2.0", "2.0", "0", "0"],
        ["join node4", "30", "600", "-", "-", "1", "9"],
    ]
