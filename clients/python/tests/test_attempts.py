"""What is tried again, and what a call ends with. Time is a number here, and nodes are a list of replies."""

import json
from collections.abc import Iterable
from dataclasses import replace
from random import Random
from typing import TypeVar

import pytest
from raftd import (
    Compacted,
    Conflict,
    Forbidden,
    InvalidRequest,
    NotFound,
    RaftdError,
    Unauthorized,
    Unavailable,
    WrongAddress,
)
from raftd._core.failover import Failure, Result, attempts
from raftd._core.nodes import Nodes
from raftd._core.steps import Send
from raftd._http.messages import Answer, Call
from raftd._kv import keys as _keys
from servers import VERSION
from virtual import Clock, carry_out

T = TypeVar("T")
URLS = ("http://one", "http://two", "http://three")
TIMEOUT = 10.0
PUT = _keys.put("key", "value", None)
WRITTEN = Answer(200, VERSION, b'{"revision": 7}')
REFUSED = Failure("connection refused", was_sent=False)
BROKEN = Failure("connection reset", was_sent=True)


def refusal(status: int, code: str = "some_code", **headers: str) -> Answer:
    return Answer(status, VERSION | {"retry-after": "0"} | headers, json.dumps({"error": "no", "code": code}).encode())


class Trial:
    """Carries out a call against these replies; the last one is given again and again."""

    def __init__(self, random: Random) -> None:
        self.clock = Clock()
        self.sent: list[Send] = []
        self._nodes = Nodes(URLS, random)

    def run(self, call: Call[T], replies: Iterable[Result], seconds_each: float = 0.0) -> T:
        waiting = list(replies)

        def send(step: Send) -> Result:
            self.sent.append(step)
            self.clock.now += min(seconds_each, step.timeout)
            return waiting.pop(0) if len(waiting) > 1 else waiting[0]

        return carry_out(attempts(call, self._nodes, TIMEOUT, self.clock), self.clock, send)


@pytest.fixture
def trial(random: Random) -> Trial:
    return Trial(random)


@pytest.mark.parametrize("first", [REFUSED, BROKEN, refusal(503), refusal(504), refusal(502), refusal(429)])
def test_another_node_is_asked_at_once(trial: Trial, first: Result) -> None:
    assert trial.run(PUT, [first, WRITTEN]) == 7
    assert trial.sent[0].node is not trial.sent[1].node
    assert trial.clock.now == 100.0


def test_all_attempts_of_a_write_have_one_key(trial: Trial) -> None:
    trial.run(PUT, [BROKEN] * 7 + [WRITTEN])
    trial.run(PUT, [WRITTEN])
    used = [step.request.headers["Idempotency-Key"] for step in trial.sent]
    assert len(used) == 9
    assert len(set(used[:8])) == 1
    assert used[8] != used[0]


def test_a_read_has_no_key(trial: Trial) -> None:
    assert trial.run(_keys.get("key"), [refusal(404, "not_found")]) is None
    assert "Idempotency-Key" not in trial.sent[0].request.headers


def test_time_is_bounded_in_all(trial: Trial) -> None:
    with pytest.raises(Unavailable):
        trial.run(PUT, [BROKEN], seconds_each=100.0)
    assert trial.clock.now <= 100.0 + TIMEOUT
    # A silent node leaves time for the others.
    assert {step.node.url for step in trial.sent} == set(URLS)


def test_a_node_that_waits_on_purpose_has_more_time(trial: Trial) -> None:
    assert trial.run(replace(PUT, wait=60.0), [BROKEN, BROKEN, WRITTEN], seconds_each=20.0) == 7
    assert min(step.timeout for step in trial.sent) > 20.0


def test_the_wish_for_a_pause_is_respected(trial: Trial) -> None:
    trial.run(PUT, [refusal(503, **{"retry-after": "3"})] * 3 + [WRITTEN])
    assert 103.0 <= trial.clock.now <= 104.5
    with pytest.raises(Unavailable):
        trial.run(PUT, [refusal(503, **{"retry-after": "60"})])
    assert len(trial.sent) == 7
    # The next call may be of another kind.
    trial.run(_keys.get("key"), [refusal(404, "not_found")])
    assert len(trial.sent) == 8


@pytest.mark.parametrize(
    ("replies", "is_unknown"),
    [
        ([REFUSED], False),
        ([refusal(503)], False),
        ([BROKEN], True),
        ([refusal(504)], True),
        # One attempt is enough, whatever came after it.
        ([BROKEN, REFUSED], True),
        ([BROKEN, refusal(503)], True),
        ([refusal(504), refusal(503)], True),
        ([BROKEN, refusal(401)], True),
        ([refusal(503), refusal(401)], False),
    ],
)
def test_an_error_says_whether_a_write_may_have_happened(trial: Trial, replies: list[Result], is_unknown: bool) -> None:
    with pytest.raises(RaftdError, match="^put key: ") as caught:
        trial.run(PUT, replies)
    assert caught.value.outcome_unknown == is_unknown
    assert ("may have been applied" in str(caught.value)) == is_unknown


def test_what_a_node_says_is_told_before_the_silence_of_others(trial: Trial) -> None:
    with pytest.raises(Unavailable, match="responded: no$"):
        trial.run(PUT, [REFUSED, refusal(503), REFUSED])


@pytest.mark.parametrize(
    ("status", "kind"),
    [
        (400, InvalidRequest),
        (401, Unauthorized),
        (403, Forbidden),
        (404, NotFound),
        (410, Compacted),
        (412, Conflict),
        (413, InvalidRequest),
        (507, RaftdError),
    ],
)
def test_a_final_answer_is_not_asked_for_again(trial: Trial, status: int, kind: type[RaftdError]) -> None:
    with pytest.raises(kind, match="^put key: no") as caught:
        trial.run(PUT, [refusal(status)])
    assert type(caught.value) is kind
    assert len(trial.sent) == 1


@pytest.mark.parametrize(("code", "does_delete_work"), [("quota_exceeded", True), ("no_space", False), ("new", False)])
def test_a_delete_is_advised_only_where_it_works(trial: Trial, code: str, does_delete_work: bool) -> None:
    with pytest.raises(RaftdError) as caught:
        trial.run(PUT, [refusal(507, code)])
    assert ("Delete data" in str(caught.value)) == does_delete_work
    assert ("disks" in str(caught.value)) != does_delete_work


def test_a_limit_is_no_conflict(trial: Trial) -> None:
    """Reading again would not help."""
    with pytest.raises(InvalidRequest, match="Correct the request"):
        trial.run(PUT, [refusal(409, "too_many_keys")])


def test_a_conflict_is_certain_after_a_broken_connection(trial: Trial) -> None:
    with pytest.raises(Conflict) as caught:
        trial.run(PUT, [BROKEN, refusal(412)])
    assert not caught.value.outcome_unknown


def test_a_missing_page_of_a_proxy_is_no_missing_key(trial: Trial) -> None:
    with pytest.raises(WrongAddress, match="HTTP status 404"):
        trial.run(_keys.get("key"), [Answer(404, {}, b"<html>")])


@pytest.mark.parametrize("old", [WRITTEN, refusal(400, "invalid_query"), refusal(412), refusal(503), refusal(507)])
def test_a_write_fails_over_from_an_older_node_with_its_key(trial: Trial, old: Answer) -> None:
    assert trial.run(PUT, [replace(old, headers={}), WRITTEN]) == 7
    first, second = trial.sent
    assert first.node is not second.node and first.request == second.request


@pytest.mark.parametrize("status", [200, 429, 500, 501, 502, 503, 504, 507, 520])
@pytest.mark.parametrize("body", [WRITTEN.body, refusal(503, "no_leader").body, b"<html>"])
def test_without_the_version_no_success_or_server_error_is_a_rejection(trial: Trial, status: int, body: bytes) -> None:
    with pytest.raises(RaftdError, match="may have been applied") as caught:
        trial.run(PUT, [Answer(status, {}, body)])
    assert caught.value.outcome_unknown


@pytest.mark.parametrize(("status", "kind"), [(400, InvalidRequest), (401, Unauthorized), (403, Forbidden)])
def test_an_error_of_a_proxy_is_no_older_node(trial: Trial, status: int, kind: type[RaftdError]) -> None:
    with pytest.raises(kind):
        trial.run(PUT, [Answer(status, {}, b"<html>" if status == 400 else refusal(status).body)])
    assert len(trial.sent) == 1


def test_an_attempt_that_is_cut_short_hides_no_reason(random: Random) -> None:
    clock, first = Clock(), [REFUSED]

    def send(step: Send) -> Result:
        clock.now += 0.0 if first else TIMEOUT
        return first.pop() if first else Failure("no connection in time", was_sent=False)

    with pytest.raises(Unavailable, match="connection refused"):
        carry_out(attempts(PUT, Nodes(URLS, random), TIMEOUT, clock), clock, send)
