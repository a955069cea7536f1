"""Usage: scripts/prove/langgraph-fleet [--seconds SECONDS] [--seed SEED] [--unfenced]

Twenty workers run graphs on ten threads, half of them in logs and half on keys, each under the thread's lease. Every 5
seconds one that holds a lease is stopped for three ttls, and then goes on. Exit status 1 if a checkpoint was stored
after its writer's lease had ended, or a thread's history has a branch. With --unfenced the savers are given no lease,
and it must fail.
"""

import os
import signal
import time
from collections.abc import Sequence
from contextlib import suppress
from ctypes import c_bool
from itertools import pairwise
from multiprocessing import get_context
from multiprocessing.sharedctypes import RawValue
from random import Random, randrange
from threading import Timer
from typing import TypedDict

from testbed.cluster import Cluster
from testbed.packages import require
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.timings import HANG_SECONDS, STEADY_FLAGS

CLIENT = REPOSITORY / "clients" / "python"
WORKERS = 20
THREADS = 10
TTL = 2.0
TIMEOUT_SECONDS = 50.0
"""Of a call. It outlasts a pause."""
SECONDS_BETWEEN_STOPS = 5
STEPS_OF_A_RUN = 10
STEP_SECONDS = 0.2


class Count(TypedDict, total=False):
    count: int


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--seconds", type=int, default=60, help="for how long workers are stopped")
    parser.add_argument("--seed", type=int, default=randrange(1_000_000), help="chooses which workers are stopped")
    parser.add_argument("--unfenced", action="store_true", help="show what happens without lease=")
    options = parser.parse_args()
    require("dev")
    import langgraph.graph  # noqa: F401  (Once, and not in each worker.)
    from raftd import Client
    from raftd.langgraph import RaftdSaver

    print(f"seed {options.seed}", flush=True)
    folder = fresh_folder("langgraph-fleet")
    with Cluster.on_free_ports(Programs.find(), folder, STEADY_FLAGS) as cluster:
        cluster.start()
        urls = [node.url for node in cluster.nodes]
        cluster.wait_upgraded()
        with Client(*urls, timeout=TIMEOUT_SECONDS) as client:
            RaftdSaver(client).migrate()
        # Without a lock, which a stopped worker could hold.
        is_over = RawValue(c_bool)
        workers = [
            get_context("fork").Process(target=work, args=(urls, number, is_over, not options.unfenced))
            for number in range(WORKERS)
        ]
        try:
            for worker in workers:
                worker.start()
            stop_holders(urls, options.seconds // SECONDS_BETWEEN_STOPS, Random(options.seed), not options.unfenced)
            time.sleep(4 * TTL)
            is_over.value = True
            deadline = time.monotonic() + HANG_SECONDS
            for worker in workers:
                worker.join(max(0.0, deadline - time.monotonic()))
        finally:
            for worker in workers:
                if worker.is_alive():
                    worker.kill()
        violations = [f"{worker.name} has failed" for worker in workers if worker.exitcode != 0] + judge(urls)
    return conclude(folder, violations)


def work(urls: Sequence[str], number: int, is_over: c_bool, is_fenced: bool) -> None:
    """Each run is named by the token of its lease, and `held/TOKEN` ends with that lease."""
    from langgraph.graph import END, START, StateGraph
    from raftd import Client, LeaseHeld, LeaseLost
    from raftd.langgraph import RaftdSaver

    def step(state: Count) -> Count:
        time.sleep(STEP_SECONDS)
        return {"count": state.get("count", 0) + 1}

    client, thread = Client(*urls, timeout=TIMEOUT_SECONDS), str(number % THREADS)
    # A claim is mere text: the cluster must refuse the write, not the worker's own clock.
    claims: dict[str, str] = {}
    builder = StateGraph(Count).add_node(step).add_edge(START, "step")
    builder.add_conditional_edges("step", lambda state: "step" if state["count"] % STEPS_OF_A_RUN else END)
    saver = RaftdSaver(client, lease=claims.get if is_fenced else None, layout="keys" if int(thread) % 2 else "auto")
    graph = builder.compile(checkpointer=saver)
    while not is_over.value:
        with suppress(LeaseHeld, LeaseLost), client.lease(thread, owner=str(os.getpid()), ttl=TTL, wait=TTL) as lease:
            claims[thread] = lease.claim
            client.put(f"held/{lease.token}", "", ends_with=lease, lease=lease)
            try:
                graph.invoke(Count(), {"configurable": {"thread_id": thread}, "metadata": {"run_id": str(lease.token)}})
            except LeaseLost:
                client.put(f"refused/{lease.token}", "")


def stop_holders(urls: Sequence[str], count: int, random: Random, is_fenced: bool) -> None:
    """Continues beyond `count` until a write was rejected, since a worker may be stopped after its last write."""
    from raftd import Client

    stops = 0
    with Client(*urls, timeout=TIMEOUT_SECONDS) as client:
        for turn in range(count + int(HANG_SECONDS / SECONDS_BETWEEN_STOPS)):
            if turn >= count and (not is_fenced or list(client.list("refused/"))):
                break
            time.sleep(SECONDS_BETWEEN_STOPS)
            if holders := list(client.holders()):
                process = int(random.choice(holders).owner)
                os.kill(process, signal.SIGSTOP)
                waking = Timer(3 * TTL, os.kill, (process, signal.SIGCONT))
                waking.daemon = True
                waking.start()
                stops += 1
    print(f"{stops} workers were stopped for {3 * TTL:g} s")


def judge(urls: Sequence[str]) -> list[str]:
    """Holds the revision of each checkpoint against that at which the lease of its run ended."""
    from raftd import Client, KeyChange, SessionAppend
    from raftd.langgraph import RaftdSaver

    with Client(*urls, timeout=TIMEOUT_SECONDS) as client:
        last = client.put("held/end", "")
        ends = {}
        # On keys, each checkpoint has a key of its run.
        checkpoints = [(each.key, each.key.split("/")[2], each.revision) for each in client.list("langgraph/runs/")]
        checkpoints = [each for each in checkpoints if int(each[0].split("/")[3]) % 2]
        with client.feed(keys="held/", sessions="langgraph/", from_revision=1) as changes:
            while (change := next(changes)).revision < last:
                if isinstance(change, KeyChange) and change.value is None:
                    ends[change.key.removeprefix("held/")] = change.revision
                elif isinstance(change, SessionAppend) and change.entry and "run" in change.entry.data:
                    checkpoints.append((f"{change.session} #{change.index}", change.entry.data["run"], change.revision))
        late = [name for name, run, revision in checkpoints if revision > ends.get(run, last)]
        logs = len(list(client.sessions("langgraph/")))
        refused = len(list(client.list("refused/")))
        branches = sum(
            newer.parent_config != older.config
            for thread in range(THREADS)
            for newer, older in pairwise(RaftdSaver(client).list({"configurable": {"thread_id": str(thread)}}))
        )
    print(f"{len(ends)} runs stored {len(checkpoints)} checkpoints; {refused} runs were refused with LeaseLost")
    print(f"checkpoints of a lost owner: {len(late)}; checkpoints that do not follow the one before: {branches}")
    violations = [f"stored after its lease had ended: {key}" for key in late]
    if branches:
        violations.append("a thread has a branch")
    if logs != THREADS // 2:
        violations.append(f"{logs} of {THREADS} threads are logs, and not half")
    if not refused:
        violations.append("no write was refused, so no fence was shown to hold")
    return violations


if __name__ == "__main__":
    run(main)
