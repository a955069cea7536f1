"""Waits for a lease while nodes are silent. Time is a number here, and so is the lease."""

import json
from urllib.parse import parse_qs, urlsplit

import pytest
from raftd import Holder, LeaseHeld
from raftd._core.cluster import Cluster
from raftd._core.failover import Failure, Result
from raftd._core.steps import Send
from raftd._http.messages import Answer
from raftd._leases.requests import Terms
from raftd._leases.waits import Asking, next_holder
from servers import VERSION
from virtual import Clock, carry_out

TIMEOUT = 10.0
TTL = 60.0
OLD = {"owner": "old", "value": "", "token": 7, "ttl": TTL}
NEW = {"owner": "new", "value": "", "token": 9, "ttl": TTL}


class Nodes:
    """They tell of one lease, which the old owner has until `free_at`. The first ones that are asked say nothing."""

    def __init__(self, count: int, free_at: float):
        self.clock = Clock()
        self.cluster = Cluster(tuple(f"http://node{n}" for n in range(count)), None, None, TIMEOUT, self.clock)
        self._free_at = free_at
        self._silent: set[str] = set()
        self._silent_count = (count - 1) // 2

    def send(self, step: Send) -> Result:
        if len(self._silent) < self._silent_count:
            self._silent.add(step.node.url)
        wait = self._wait(step)
        changes_in = max(0.0, self._free_at - self.clock.now)
        answers_in = min(wait, changes_in)
        if step.node.url in self._silent or answers_in > step.timeout:
            self.clock.now += step.timeout
            return Failure("timeout", was_sent=True)
        self.clock.now += answers_in
        is_free = self.clock.now >= self._free_at
        if step.request.method == "GET":
            return Answer(200, VERSION, json.dumps(NEW if is_free else OLD).encode())
        if is_free:
            return Answer(200, VERSION, b'{"token": 9}')
        return Answer(409, VERSION, json.dumps({"error": "held", "code": "lease_held", **OLD}).encode())

    def _wait(self, step: Send) -> float:
        if step.request.method == "PUT":
            assert isinstance(step.request.body, bytes)
            return float(json.loads(step.request.body)["wait"])
        return float(parse_qs(urlsplit(step.request.path).query)["wait"][0])


@pytest.mark.parametrize("count", [1, 3, 5])
def test_it_is_had_as_soon_as_it_is_free(count: int) -> None:
    nodes = Nodes(count, free_at=150.0)
    lease = carry_out(Asking(nodes.cluster, Terms("a", "new", TTL, "", wait=60.0)).attempts(), nodes.clock, nodes.send)
    assert (lease.token, nodes.clock.now) == (9, 150.0)
    assert lease.seconds_left > TTL / 2


@pytest.mark.parametrize("count", [1, 3, 5])
def test_the_next_holder_is_told_at_once(count: int) -> None:
    nodes = Nodes(count, free_at=150.0)
    holder = carry_out(next_holder(nodes.cluster, "a", after=7, wait=60.0), nodes.clock, nodes.send)
    assert (holder, nodes.clock.now) == (Holder("a", "new", "", 9, TTL), 150.0)


@pytest.mark.parametrize("wait", [0.0, 1.0, 30.0])
def test_both_waits_end(wait: float) -> None:
    nodes = Nodes(1, free_at=1000.0)
    with pytest.raises(LeaseHeld):
        carry_out(Asking(nodes.cluster, Terms("a", "new", TTL, "", wait=wait)).attempts(), nodes.clock, nodes.send)
    assert nodes.clock.now == pytest.approx(100.0 + wait)
    holder = carry_out(next_holder(nodes.cluster, "a", after=7, wait=wait), nodes.clock, nodes.send)
    assert holder is not None and holder.owner == "old"
    assert nodes.clock.now == pytest.approx(100.0 + 2 * wait)
