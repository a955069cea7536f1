"""Forks a reader, and a worker for each round, and judges what they leave."""

import asyncio
import time
from math import isnan, nan
from multiprocessing import get_context
from signal import SIGKILL

from raftd import Client, _leases
from testbed.cluster import Cluster
from testbed.timings import HANG_SECONDS

from .history import LOG, STATE, TTL, History, stored_generation
from .worker import TIMEOUT_SECONDS, Round, Worker

FORK = get_context("fork")
READER_PAUSE_SECONDS = 0.05


def play(cluster: Cluster, rounds: list[Round]) -> tuple[list[str], float]:
    """Stops at the first violation. Returns it, and the most seconds for which a cancelled run kept its lease."""
    slowest = 0.0
    generation = 0
    with Client(*(node.url for node in cluster.nodes), timeout=TIMEOUT_SECONDS) as client:
        log = client.session(LOG)
        log.write(append=History(generation, 10, 100).items(), set=STATE, ttl=TTL)
        reader = FORK.Process(target=_read, args=(client,), daemon=True)
        reader.start()
        try:
            for plan in rounds:
                print(f"{plan.history}, {plan.method}, {plan.fault} at request {plan.request}:", end=" ", flush=True)
                outcome, seconds = _work(cluster, client, plan)
                slowest = max(slowest, seconds)
                allowed = {plan.history.generation} | (set() if outcome == "succeeded" else {generation})
                generation = stored_generation(log)
                print(f"{outcome}; generation {generation} is stored", flush=True)
                assert generation in allowed, f"generation {generation} is stored instead of one of {allowed}"
                assert reader.is_alive(), "the reader has failed"
        except AssertionError as violation:
            return [str(violation)], slowest
        finally:
            reader.kill()
            reader.join()
    return [], slowest


def _read(client: Client) -> None:
    newest = 0
    while True:
        generation = stored_generation(client.session(LOG))
        assert generation >= newest, f"generation {generation} was read after {newest}"
        newest = generation
        time.sleep(READER_PAUSE_SECONDS)


def _work(cluster: Cluster, client: Client, plan: Round) -> tuple[str, float]:
    """Returns how the run has ended, and the seconds from its cancellation until its lease was free."""
    leader = cluster.wait_leader(timeout=HANG_SECONDS)
    release = FORK.RawValue("d", nan)

    def work() -> None:
        seconds = asyncio.run(Worker([node.url for node in cluster.nodes], leader.process.pid, plan).run())
        release.value = nan if seconds is None else seconds

    worker = FORK.Process(target=work, daemon=True)
    worker.start()
    worker.join(HANG_SECONDS)
    if plan.fault == "kill leader":
        leader.kill()
        cluster.start([leader], HANG_SECONDS)
    if plan.fault == "kill worker" and worker.exitcode == -SIGKILL:
        # This stands in for the expiry.
        if holder := client.holder(LOG):
            client._transport.call(_leases.release(LOG, holder.token, TIMEOUT_SECONDS))
        return "killed", 0.0
    assert worker.exitcode == 0, "the worker has failed or hangs"
    return ("succeeded", 0.0) if isnan(release.value) else (f"cancelled in {release.value:.2f} s", release.value)
