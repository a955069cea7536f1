"""The parts in which the rate of a link is the limit."""

import math
import random
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial

from testbed.client import NoAnswer, NotSent
from testbed.links import Link
from testbed.node import NodeFailure, Site
from testbed.polling import wait_for
from testbed.recorder import Writers

from .stores import HANG_SECONDS, connect, put, put_request, serves_reads
from .trial import Figure, Trial

LARGE_WRITERS = 12
LARGE_BYTES = 1_000_000
MESSAGE_BYTES = 6_000_000
BACKLOG_VALUE_BYTES = 50_000
WARM_UP_SECONDS = 3.0


def overload(trial: Trial) -> list[Figure]:
    """Writers of 1 MB saturate the leader's links, while another client writes a few bytes ten times a second."""
    store = trial.store
    leader, _ = trial.slow_down()
    term = store.term(leader)
    large_request, small_request = put_request("large", random.randbytes(LARGE_BYTES)), put_request("small", b"value")
    small = Writers(1, partial(connect, leader), lambda client, _: put(client, small_request), pause=0.1)
    large = Writers(LARGE_WRITERS, partial(connect, leader), lambda client, _: put(client, large_request))
    with small, large:
        time.sleep(WARM_UP_SECONDS)
        began = time.monotonic()
        time.sleep(max(25, trial.link.wire_seconds(20 * LARGE_BYTES)))
        ended = time.monotonic()
        small.stopping.set()
    count = sum(began <= write.ended < ended for write in large.acknowledged)
    share = trial.link.wire_seconds(count * LARGE_BYTES) / (ended - began)
    slowest = max((write.seconds for write in small.acknowledged), default=math.inf)
    return [
        Figure("acknowledged writes of 1 MB", round(100 * share), "% of the link", at_least=80),
        Figure("rejected or failed writes of 1 MB", len(large.writes) - len(large.acknowledged)),
        Figure("slowest small write", slowest, "s", at_most=1),
        Figure("failed small writes", len(small.writes) - len(small.acknowledged), at_most=0),
        Figure("elections", store.term(leader) - term, at_most=0),
    ]


def message(trial: Trial) -> list[Figure]:
    """One write of 6 MB at the leader, which the client retries until it succeeds."""
    store, network = trial.store, trial.store.network
    leader, followers = trial.slow_down()
    term = store.term(leader)
    path, body, headers = store.message_request(MESSAGE_BYTES)
    wire_seconds = trial.link.wire_seconds(MESSAGE_BYTES)
    patience = HANG_SECONDS + 4 * wire_seconds

    def is_stored() -> bool:
        with suppress(NotSent, NoAnswer), connect(leader, patience) as client:
            return client.request("POST", path, body, headers).status == 200
        return False

    before = {site: network.received_bytes(site) for site in followers}
    seconds = _seconds_until(is_stored, patience)
    if math.isfinite(seconds):
        store.wait_roles()
    copies = max(network.received_bytes(site) - before[site] for site in followers) / MESSAGE_BYTES
    return [
        Figure("one message of 6 MB", seconds / wire_seconds, "× wire time", at_most=1.5),
        Figure("copies on the busiest link", copies),
        Figure("elections", store.term(leader) - term, at_most=0),
    ]


def catch_up(trial: Trial) -> list[Figure]:
    """A member returns behind a slow link and lacks 20 MB, while a client writes at up to a third of that link's rate.
    The wire time is that of the backlog and of these writes."""
    store, network, link = trial.store, trial.store.network, trial.link
    leader, (*_, distant) = store.wait_roles()
    backlog = 20_000_000
    request = put_request("key", random.randbytes(BACKLOG_VALUE_BYTES))
    store.kill(distant)
    network.set_all(Link())
    _write(leader, request, backlog // BACKLOG_VALUE_BYTES)
    network.set_around(distant, link)
    before = network.received_bytes(distant)
    # With loss, TCP alone may be slower than such a writer.
    count = 0 if link.loss_percent else 1
    pause = 3 * link.wire_seconds(BACKLOG_VALUE_BYTES)
    with Writers(count, partial(connect, leader), lambda client, _: put(client, request), pause) as writers:
        store.start(distant)
        seconds = _seconds_until(partial(serves_reads, distant), HANG_SECONDS + 4 * link.wire_seconds(backlog))
    size = backlog + len(writers.acknowledged) * BACKLOG_VALUE_BYTES
    return [
        Figure(f"catch-up of {backlog / 1e6:g} MB", seconds / link.wire_seconds(size), "× wire time", at_most=1.25),
        Figure("bytes received per byte written", (network.received_bytes(distant) - before) / size),
    ]


def _write(site: Site, request: bytes, count: int) -> None:
    """Raises NodeFailure."""
    with connect(site) as client:
        for _ in range(count):
            try:
                answer = put(client, request)
            except (NotSent, NoAnswer) as error:
                raise NodeFailure(f"a write of the backlog failed: {error}") from None
            if answer.status != 200:
                raise NodeFailure(f"a write of the backlog failed: {answer.text}")


def _seconds_until(condition: Callable[[], bool], patience: float) -> float:
    """Infinite if it does not happen."""
    began = time.monotonic()
    try:
        wait_for("the transfer", condition, patience)
    except NodeFailure:
        return math.inf
    return time.monotonic() - began
