"""The torture test adds a node again only when no earlier leave can remove it."""

from collections import Counter
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from testbed.client import Answer, NoAnswer, NotSent
from tools.torture import roster
from tools.torture.roster import IN, PENDING_LEAVE_SECONDS, Roster


@pytest.mark.parametrize(
    ("first_outcome", "is_pending"),
    [(NoAnswer(), True), (Answer(504, b"", None), True), (NotSent(), False), (Answer(503, b"", None), False)],
    ids=["no-response", "timeout", "not-sent", "unavailable"],
)
def test_a_wiped_node_joins_after_its_pending_leaves_expire(monkeypatch, first_outcome, is_pending):
    clock = Mock(**{"monotonic.return_value": 100.0})
    monkeypatch.setattr(roster, "time", clock)
    leader, wiped = Mock(node_id="a", is_running=True), Mock(node_id="b", is_running=False)
    leader.administer.side_effect = [first_outcome, Answer(200, b"", None)]
    status = {"peer_addrs": ["a", "b"], "learners": ["b"]}
    machines = SimpleNamespace(
        by_id={"a": leader, "b": wiped},
        leader=lambda: (leader, status),
        kill=Mock(),
        kept_down=Counter(),
        paused=Counter(),
    )
    members = Roster(machines, {"a": IN, "b": IN}, save=Mock())

    members.wipe(wiped)
    for _ in range(5):
        members.step()
        for request in members.requests.values():
            request.thread.join()
    assert leader.administer.call_count == 2
    assert wiped.start.called != is_pending

    clock.monotonic.return_value += PENDING_LEAVE_SECONDS
    members.step()
    assert wiped.start.called
