"""The parts in which the round trip is the limit."""

import asyncio
import json
import math
import random
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

from testbed.figures import median, percentile
from testbed.links import CLIENT_PORT
from testbed.loop_client import LoopClient
from testbed.node import Site

from .stores import HANG_SECONDS, JSON, Raftd, put_request, try_call
from .trial import Figure, Trial

WRITERS = 64
MAX_PAUSE_SECONDS = 0.01
"""Random pauses keep the writers from moving in step."""
ATTEMPT_EVERY_SECONDS = 0.025
ATTEMPT_TIMEOUT_SECONDS = 3.0
GIVE_UP_AFTER_SECONDS = 30.0
APPEND = json.dumps({"append": [{"data": {"role": "user", "content": "." * 200}}]}).encode()


def turn(trial: Trial) -> list[Figure]:
    """The median turn of the OpenAI Agents SDK inside `exclusive()`, with a model that responds immediately."""
    from .agent import time_turns

    leader, (follower, *_) = trial.slow_down()

    def measure(site: Site) -> float:
        return trial.round_trips(median(asyncio.run(time_turns(site, 15))))

    return [
        Figure("turn at the leader", measure(leader), "R", at_most=5.5),
        Figure("turn at a follower", measure(follower), "R", at_most=10.8),
    ]


def writers(trial: Trial) -> list[Figure]:
    """The median write of 64 clients of one follower."""
    _, (follower, *_) = trial.slow_down()

    def measure(name: str, requests: list[tuple[str, bytes]]) -> list[Figure]:
        times = asyncio.run(_time_writes(follower, requests, 10))
        seconds = median(times or [math.inf])
        return [
            Figure(f"{WRITERS} writers at a follower, {name}", trial.round_trips(seconds), "R", at_most=2.2),
            Figure(f"failed writes, {name}", times.count(math.inf), at_most=0),
        ]

    figures = measure("etcd's API", [("/v3/kv/put", put_request(f"key{n}", b"." * 200)) for n in range(WRITERS)])
    if isinstance(trial.store, Raftd):
        figures += measure("conversations", [(f"/v1/sessions/chat{n}", APPEND) for n in range(WRITERS)])
    return figures


def failover(trial: Trial) -> list[Figure]:
    """From the loss of the leader until a write succeeds. The host of a killed leader resets connections; that of a
    vanished one drops all packets."""
    store, network = trial.store, trial.store.network
    faults: dict[str, tuple[Callable[[Site], None], Callable[[Site], None]]] = {
        "killed": (store.kill, store.start),
        "vanished": (network.isolate, lambda _: network.isolate()),
    }
    figures = []
    for name, (lose, restore) in faults.items():
        times = []
        for _ in range(20):
            leader, followers = trial.slow_down()
            # Any phase of the heartbeats.
            time.sleep(random.uniform(0, 0.1))
            began = time.monotonic()
            lose(leader)
            times.append(_first_write(followers) - began)
            restore(leader)
            store.wait_roles()
        figures += [
            Figure(f"leader {name}, median", median(times), "s"),
            Figure(f"leader {name}, p90", percentile(times, 0.9), "s", at_most=2),
        ]
    return figures


async def _time_writes(site: Site, requests: list[tuple[str, bytes]], seconds: float) -> list[float]:
    """One writer repeats each POST. Returns the time of every write; a failure is infinite, and ends its writer.
    Threads would add their waits for the interpreter lock."""
    times: list[float] = []
    deadline = time.monotonic() + seconds

    async def write(path: str, body: bytes) -> None:
        # etcd's errors have no Content-Length, which causes a KeyError.
        with suppress(OSError, EOFError, KeyError):
            async with asyncio.timeout(seconds + HANG_SECONDS), LoopClient(CLIENT_PORT, site.host) as client:
                while (began := time.monotonic()) < deadline:
                    if (await client.request("POST", path, body, JSON)).status != 200:
                        break
                    times.append(time.monotonic() - began)
                    await asyncio.sleep(random.uniform(0, MAX_PAUSE_SECONDS))
                else:
                    return
        times.append(math.inf)

    await asyncio.gather(*(write(path, body) for path, body in requests))
    return times


def _first_write(sites: list[Site]) -> float:
    """The time of the first success, or infinity. Attempts go to each site in turn, and do not wait for each other."""
    successes: list[float] = []

    def attempt(site: Site) -> None:
        if try_call(site, "kv/put", ATTEMPT_TIMEOUT_SECONDS, key=b"attempt") is not None:
            successes.append(time.monotonic())

    with ThreadPoolExecutor(math.ceil(ATTEMPT_TIMEOUT_SECONDS / ATTEMPT_EVERY_SECONDS)) as pool:
        for number in range(round(GIVE_UP_AFTER_SECONDS / ATTEMPT_EVERY_SECONDS)):
            if successes:
                break
            pool.submit(attempt, sites[number % len(sites)])
            time.sleep(ATTEMPT_EVERY_SECONDS)
    return min(successes, default=math.inf)
