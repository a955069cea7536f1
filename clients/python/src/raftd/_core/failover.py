"""One call from its first attempt to its result: which node is asked, what is tried again, and what is an error.

It does no I/O, so the same decisions serve both clients, and tests need neither a network nor time."""

import logging
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import TypeVar

from .._base.errors import Unavailable, WrongAddress
from .._http.deadlines import Pauses
from .._http.messages import Answer, Call, new_key
from . import addresses
from .nodes import Node, Nodes
from .refusals import refusal
from .steps import Send, Steps, Wait

T = TypeVar("T")

LONGEST_TIMEOUT = 50.0
"""raftd remembers an Idempotency-Key for a minute at least. An attempt after that could do a write twice."""
RETRIED = {408, 429, 500, 502, 503, 504}
"""Another node, or the same one later, may answer otherwise."""
NOTHING_DONE = {429, 503}
"""Of these, the ones with which raftd says that nothing was changed. A proxy's page proves nothing."""
MOST_BROKEN_TRANSFERS = 5
"""A call gets back the time in which its bytes moved only so often, so that it ends."""
MAY_BE_APPLIED = "The write may have been applied: read before you retry."
LOOKUP_SECONDS = 2.0
"""The longest wait for a cluster port to name its client port."""


@dataclass(frozen=True)
class Failure:
    """There was no answer."""

    reason: str
    was_sent: bool
    """False if the node has certainly not seen the request."""
    moving_seconds: float = 0.0
    """How long the bytes of a transfer moved."""


@dataclass(frozen=True)
class _Misdirected:
    """The response did not come from the client port of a current raftd node."""

    problem: str
    may_have_arrived: bool = False
    """True if a node may have applied the request."""


Result = Answer | Failure
"""Of one attempt."""


def attempts(call: Call[T], nodes: Nodes, timeout: float, clock: Callable[[], float], spent: float = 0.0) -> Steps[T]:
    """Asks node after node until one has an answer or time is over. `spent` seconds of it have passed in a queue.

    Every attempt of a write has the same Idempotency-Key, the caller's or a new one, so it happens only once."""
    request = call.request
    if call.needs_key and request.is_write and "Idempotency-Key" not in request.headers:
        request = request.with_headers({"Idempotency-Key": new_key(), **request.headers})
    deadline = clock() + timeout + call.wait - spent
    is_unknown = False
    broken_transfers = 0
    reason = said = ""
    wrong: dict[str, str] = {}
    pauses = Pauses()
    while (time_left := deadline + pauses.seconds - clock()) > 0:
        node = nodes.next()
        # What nodes have said to other calls need not hold for this one, so its first attempt is made at once.
        pause = node.ready_at - clock() if reason else 0.0
        if pause > time_left:
            break
        if pause > 0:
            ready_at = node.ready_at
            yield Wait(pause)
            pauses.add(clock() - ready_at)
            continue
        step = Send(node, request, min(time_left, timeout / nodes.shares + call.wait), pauses)
        result = yield from _exchange(step, call, deadline, clock)
        if isinstance(result, _Misdirected):
            nodes.failed(node, clock())
            node.needs_check = True
            is_unknown |= request.is_write and result.may_have_arrived
            reason = wrong[node.url] = f"{node.url} {result.problem}."
            if all(each.url in wrong for each in nodes):
                problems = [*wrong.values(), *([MAY_BE_APPLIED] if is_unknown else [])]
                raise WrongAddress(f"{request.subject}: {' '.join(problems)}", outcome_unknown=is_unknown)
            _report(node, reason)
            continue
        if isinstance(result, Answer) and _is_final(call, result):
            nodes.succeeded(node)
            return _read(call, node, result, is_unknown)
        nodes.failed(node, clock(), _retry_after(result))
        if result.moving_seconds and broken_transfers < MOST_BROKEN_TRANSFERS:
            broken_transfers += 1
            deadline += result.moving_seconds
        if isinstance(result, Answer):
            reason = said = f"{node.url} responded: {result.error['error']}"
            is_unknown |= request.is_write and not (result.status in NOTHING_DONE and result.has_version)
        else:
            # An attempt that the end of the call has cut short tells less than the one before it.
            if not reason or clock() < deadline + pauses.seconds:
                reason = f"{node.url}: {result.reason}"
            is_unknown |= request.is_write and result.was_sent
        if is_unknown:
            # A retry must not outlive its idempotency key.
            pauses.limit(max(0.0, LONGEST_TIMEOUT - timeout))
    # What a node says tells more than the silence of others.
    reason = said or reason or "it was not sent, since the calls queued ahead of it found no available node"
    reason = "; ".join(dict.fromkeys([reason, *wrong.values()]))
    advice = MAY_BE_APPLIED if is_unknown else "Nothing was changed: retry later."
    raise Unavailable(
        f"{request.subject}: no node completed it in {timeout + call.wait:g} s. {advice} The last failure: {reason}",
        outcome_unknown=is_unknown,
    )


def _exchange(step: Send, call: Call[T], deadline: float, clock: Callable[[], float]) -> Steps[Result | _Misdirected]:
    """One attempt."""
    if step.node.needs_check:
        if setback := (yield from _check(step)):
            return setback
        step = replace(step, timeout=min(step.timeout, deadline + step.pauses.seconds - clock()))
    result: Result = yield step
    if not isinstance(result, Answer) or (result.status < 300 and result.has_version):
        return result
    if not _is_final(call, result) or (call.has_fallback and result.status >= 300):
        return result
    if (problem := addresses.problem_with(step.node.url, step.request, result)) is None:
        return result
    is_rejection = result.has_version or (400 <= result.status < 500 and result.error["code"])
    return _Misdirected((yield from _with_client_port(step, result, problem)), may_have_arrived=not is_rejection)


def _check(step: Send) -> Steps[Failure | _Misdirected | None]:
    """None unless the check fails or shows a wrong address."""
    answer: Result = yield replace(step, request=addresses.CHECK)
    if not isinstance(answer, Answer):
        return replace(answer, was_sent=False)
    if answer.status in RETRIED:
        return Failure(answer.error["error"], was_sent=False)
    if problem := addresses.problem_with_check(step.node.url, answer):
        return _Misdirected((yield from _with_client_port(step, answer, problem)))
    # A node rejects a token before it looks at the path.
    step.node.needs_check = answer.status == 401
    return None


def _with_client_port(step: Send, answer: Answer, problem: str) -> Steps[str]:
    """Adds the right address to the problem of a cluster port."""
    if addresses.is_cluster_port(answer):
        members = yield replace(step, request=addresses.MEMBERS, timeout=min(step.timeout, LOOKUP_SECONDS))
        if isinstance(members, Answer):
            return addresses.cluster_port_problem(step.node.url, members) or problem
    return problem


def _report(node: Node, problem: str) -> None:
    if not node.was_reported:
        node.was_reported = True
        logging.getLogger("raftd").warning("%s Failing over to the other addresses.", problem)


def _is_final(call: Call[T], answer: Answer) -> bool:
    """Gateways have statuses of their own, such as Cloudflare's 520 to 530."""
    is_retried = answer.status in RETRIED or (answer.status > 504 and not answer.has_version)
    return not is_retried or call.accepts(answer)


def _read(call: Call[T], node: Node, answer: Answer, is_unknown: bool) -> T:
    is_missing = answer.status == 404 and answer.error["code"] == "not_found"
    if not (answer.status < 300 or (is_missing and call.is_optional) or call.accepts(answer)):
        raise refusal(call.request, answer, is_unknown or (call.request.is_write and not answer.has_version))
    try:
        return call.read(answer)
    except (ValueError, LookupError, TypeError) as error:
        raise WrongAddress(
            f"{call.request.subject}: the response of {node.url} is not in raftd's format. Check that the address is "
            "that of a node's client port, and that no proxy changes the response.",
            outcome_unknown=call.request.is_write,
        ) from error


def _retry_after(result: Result) -> float:
    """In seconds. A date, which raftd never sends, counts as nothing."""
    text = result.headers.get("retry-after", "") if isinstance(result, Answer) else ""
    return float(text) if text.isdecimal() else 0.0
