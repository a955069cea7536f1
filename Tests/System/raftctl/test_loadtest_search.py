"""The load test's search, against a stand-in server of known capacity. Time is simulated."""

import math
import re
from dataclasses import dataclass
from itertools import pairwise

import pytest
from load_test.results import Results
from load_test.search import Search
from load_test.steps import Step
from load_test.workload import Workload

TICK = 0.05


@dataclass
class Server:
    """A queue that serves `capacity` operations per second, and none during the stalls of `stalls(step number)`."""

    capacity: float
    stalls: object = lambda number: []
    latency: float = 0.001
    duration: int = 5

    def step(self, rate, number=0):
        """The output of `raftctl bench`. Its p99 follows the formula for an M/M/1 queue."""
        stalls = self.stalls(number)
        served = [0.0]
        for tick in range(1, round(self.duration / TICK) + 1):
            end = tick * TICK
            lost = sum(max(0, min(end, stop) - max(end - TICK, start)) for start, stop in stalls)
            served.append(min(served[-1] + self.capacity * (TICK - lost), rate * max(0, end - self.latency)))
        backlog = [math.ceil(rate * index / 10) - int(count) for index, count in enumerate(served[::2])][1:]
        p99 = self.p99(rate) if rate < self.capacity else 1000.0 * self.duration
        operations = {"per_second": served[-1] / self.duration, "p50_ms": p99 / 6.6, "p99_ms": p99}
        result = {"rate": rate, "puts": operations, "operations": operations, "backlog": backlog, "errors": {}}
        result["connections"] = 64 + math.ceil(self.capacity * self.latency)
        return Step(result | {"acknowledged": int(served[-1]), "checked": ["node1"]})

    def p99(self, rate):
        return 4.6 / (1 - rate / self.capacity)

    def search(self, start=500, steps=30, max_p99=None):
        results = Results(None, 64, 256, self.duration, Workload("puts"), max_p99)
        while len(results.steps) < steps and (rate := results.search.next_rate(start, 2_000_000)):
            results.steps.append(self.step(rate, len(results.steps)))
        return results


def capacities(random, count):
    """Half of them lie close to the rate of a doubling, where a tolerance decides."""
    for _ in range(count // 2):
        yield 10 ** random.uniform(2, 5.5)
        yield (500 << random.randrange(9)) * (1 + random.choice([-1, 1]) * 10 ** random.uniform(-5, -1))


def assert_finds_capacity(server, results):
    steps = [(step.offered, step.backlog.grows) for step in results.steps]
    assert 0.85 * server.capacity <= results.json["sustained_per_second"] <= server.capacity, (server, steps)
    assert results.findings[0].startswith(f"Sustains {results.json['sustained_per_second']:,} puts/s")


def test_the_reported_rate_is_at_most_15_percent_below_the_capacity(random):
    for capacity in capacities(random, 100):
        server = Server(capacity, latency=random.choice([0.001, 0.02, 0.25]))
        assert_finds_capacity(server, server.search(start=random.choice([30, 500, 500, 100_000])))


def test_the_json_has_the_steps_in_order_of_their_rates():
    results = Server(3000).search()
    rates = [step.offered for step in results.steps]
    assert [step["rate"] for step in results.json["steps"]] == sorted(rates) != rates


def test_one_stall_of_any_length_in_any_step_changes_nothing(random):
    for capacity in capacities(random, 200):
        stalled = random.randrange(len(Server(capacity).search().steps))
        start = random.uniform(-0.5, 5)
        stall = (start, start + 10 ** random.uniform(-1.5, 1))
        server = Server(capacity, lambda number, stalled=stalled, stall=stall: [stall] * (number == stalled))
        print(stalled, stall)
        assert_finds_capacity(server, server.search())


def test_one_stall_in_every_step_changes_nothing(random):
    def stalls(_):
        start = random.uniform(0, 5)
        return [(start, start + random.uniform(0.02, 1.5))]

    for capacity in capacities(random, 100):
        server = Server(capacity, stalls)
        assert_finds_capacity(server, server.search())


def test_recurring_stalls_lower_the_rate():
    server = Server(20_000, lambda _: [(second + 0.3, second + 0.6) for second in range(5)])
    # Above 8,000, a stall and the recovery from it take more than half of each second.
    assert 0.8 * 8_000 <= server.search().json["sustained_per_second"] <= 14_000


def test_a_slow_phase_under_overload_lowers_the_rate():
    server = Server(20_000, lambda _: [(1, 1.5), *((3 + tenth / 10, 3.03 + tenth / 10) for tenth in range(12))])
    assert 0.85 * 14_000 <= server.search().json["sustained_per_second"] <= 14_000


def test_a_recovery_from_a_stall_does_not_hide_later_growth():
    recovered = [10] * 10 + [1000, 2000, 3000, 1500] + [10] * 16
    step = Server(20_000).step(10_000).result
    assert not Step(step | {"backlog": recovered + [10] * 20}).backlog.grows
    assert Step(step | {"backlog": recovered + list(range(100, 2100, 100))}).backlog.grows


def test_a_queue_that_builds_up_early_and_stays_is_growth():
    step = Server(20_000).step(10_000).result
    assert Step(step | {"backlog": list(range(150, 1650, 150)) + [1500] * 40}).backlog.grows
    assert Step(step | {"backlog": list(range(150, 1650, 150)) + [1500] * 30 + [1000, 500] + [10] * 8}).backlog.grows


def test_the_default_number_of_steps_suffices_and_fewer_are_reported(random):
    for _ in range(50):
        server = Server(random.uniform(200, 60_000))
        results = server.search(steps=12)
        assert_finds_capacity(server, results)
        assert "untested" not in " ".join(results.findings)
    rates = [step.offered for step in Server(15_500).search().steps]
    assert rates[:7] == [500 << number for number in range(7)] and all(a < b for a, b in pairwise(rates[7:]))
    assert "between 8,000 and 15," in Server(15_500).search(steps=7).findings[2]


def test_no_tested_rate_is_called_untested_and_a_rejected_steady_step_has_a_reason(random):
    rejections = 0
    for capacity in capacities(random, 200):
        # In a slow phase of the machine, the throughput under overload falls below rates that were steady.
        slow = random.uniform(0.3, 1) * capacity
        results = Server(capacity).search(steps=0, max_p99=random.choice([None, 8]))
        for _ in range(random.randint(1, 12)):
            if rate := results.search.next_rate(500, 2_000_000):
                results.steps.append(Server(capacity if rate < capacity else slow).step(rate))
        text = " ".join(results.findings).replace(",", "")
        for low, high in re.findall(r"between (\d+) and (\d+) puts/s are untested", text):
            assert int(low) < int(high) and not any(int(low) < step.offered < int(high) for step in results.steps), text
        sustained = results.json["sustained_per_second"] or 0
        if rejected := {step.offered for step in results.steps if step.offered > sustained and not step.backlog.grows}:
            rejections += 1
            reason = re.search(r"not sustained: (.*?) puts/s.* below (\d+) puts/s.* step at (\d+)", text)
            assert reason and set(map(int, reason[1].split(" and "))) == rejected, text
            assert min(rejected) > 0.89 * int(reason[2])
            assert any(step.offered == int(reason[3]) and step.backlog.grows for step in results.steps)
        else:
            assert "not sustained" not in text
    assert rejections > 0


def test_the_rate_of_an_objective_is_found_to_a_tenth(random):
    for _ in range(100):
        server = Server(random.uniform(5_000, 60_000))
        limit = random.uniform(0.15, 0.8) * server.capacity
        results = server.search(steps=16, max_p99=server.p99(limit))
        assert_finds_capacity(server, results)
        assert 0.9 * limit <= results.json["objective_per_second"] <= limit
        assert f"at {results.json['objective_per_second']:,} puts/s" in results.findings[1]


@pytest.mark.parametrize(("max_p99", "finding"), [(1, "No step met"), (10_000, "Meets")])
def test_an_objective_that_no_step_or_every_step_meets_adds_no_step(max_p99, finding):
    server = Server(15_500)
    results = server.search(max_p99=max_p99)
    assert len(results.steps) == len(server.search().steps) and results.findings[1].startswith(finding)
    assert results.json["objective_per_second"] in (None, results.json["sustained_per_second"])


def test_a_step_with_errors_misses_the_objective():
    step = Server(15_500).step(500)
    assert Search([step], 20).within_objective
    results = Server(15_500).search(steps=0, max_p99=20)
    results.steps.append(Step(step.result | {"errors": {"503 no_leader": 1}}))
    text = " ".join(results.findings)
    assert not results.search.within_objective
    assert "because requests failed: 500 puts/s" in text and "raise --max-p99" not in text


def test_the_search_ends_on_a_server_that_serves_almost_nothing():
    results = Server(0.5).search()
    assert len(results.steps) < 30 and results.json["sustained_per_second"] is None


def test_a_step_that_falls_behind_lowers_the_rate_although_a_higher_one_kept_up_earlier(random):
    for capacity in (random.uniform(1_000, 50_000) for _ in range(50)):
        results = Server(capacity).search(steps=0)
        while len(results.steps) < 30 and (rate := results.search.next_rate(500, 2_000_000)):
            has_slowed = sum(step.backlog.grows for step in results.steps) >= 2
            results.steps.append(Server(0.6 * capacity if has_slowed else capacity).step(rate))
        behind = [step.offered for step in results.steps if step.backlog.grows]
        assert len(behind) == len(set(behind)) and results.json["sustained_per_second"] <= 0.9 * min(behind)
