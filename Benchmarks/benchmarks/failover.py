"""Usage: scripts/measure failover [--runs N] [--signal KILL|STOP]
       scripts/measure failover --partial [FAULT...] [--etcd FILE]

Loses the leader of three nodes again and again, with default timings, and measures the time until a write through
another node succeeds: one attempt every 10 ms at each. With STOP the old leader goes on afterwards and must not answer
a linearizable read with an old value. --partial applies each partial failure to the leader of raftd and of etcd, and
prints the time until all sound nodes serve reads and writes again; it needs root. Exit status 1 when a bound does not
hold or a read is stale.
"""

import argparse
import asyncio
import shutil
import signal
import time
from pathlib import Path

from testbed.cluster import Cluster
from testbed.figures import median
from testbed.loop_client import ask_once
from testbed.node import Node, NodeFailure
from testbed.programs import Programs
from testbed.running import Arguments, fresh_folder, run

from benchmarks import partial_failures

# A leader whose port refuses connections is replaced at once; one that is silent, after an election time-out.
MEDIAN_BOUND = {signal.SIGKILL: 0.1, signal.SIGSTOP: 0.7}
WORST_BOUND = {signal.SIGKILL: 1.0, signal.SIGSTOP: 1.2}
ATTEMPT_EVERY_SECONDS = 0.01
GIVE_UP_AFTER_SECONDS = 30
OLD, NEW = b"before", b"after"


def main() -> int:
    options = parse()
    programs = Programs.find()
    if options.partial is not None:
        return 0 if partial_failures.compare(programs, options.etcd, options.partial or partial_failures.ROWS) else 1
    folder = fresh_folder("failover")
    with Cluster.on_free_ports(programs, folder) as cluster:
        cluster.start()
        succeeded = measure(cluster, options)
    if succeeded:
        shutil.rmtree(folder)
    else:
        print(f"logs are in {folder}")
    return 0 if succeeded else 1


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("--runs", type=int, default=30, metavar="N", help="how often (default: 30)")
    parser.add_argument(
        "--signal", choices=["KILL", "STOP"], default="KILL", help="how the leader is lost (default: KILL)"
    )
    parser.add_argument(
        "--partial", nargs="*", choices=partial_failures.ROWS, metavar="FAULT", help="all, or some of: %(choices)s"
    )
    parser.add_argument("--etcd", type=Path, metavar="FILE", help="for --partial (default: that of Debian unstable)")
    return parser.parse_args()


def measure(cluster: Cluster, options: argparse.Namespace) -> bool:
    number = signal.Signals[f"SIG{options.signal}"]
    seconds = []
    for _ in range(options.runs):
        seconds.append(one_round(cluster, number))
        print(f"{1000 * seconds[-1]:.0f}", end=" ", flush=True)
    worst_bound = WORST_BOUND[number]
    print(f"ms\nSIG{options.signal} {len(seconds)} times, until a write through another node succeeded:")
    holds = report("median", median(seconds), MEDIAN_BOUND[number])
    holds &= report("worst", max(seconds), worst_bound)
    if number == signal.SIGSTOP:
        print("  no read on a resumed leader was stale")
    return holds


def report(name: str, seconds: float, bound: float) -> bool:
    holds = seconds < bound
    print(f"  {name:8} {1000 * seconds:5.0f} ms, bound {1000 * bound:.0f} ms: {'holds' if holds else 'BROKEN'}")
    return holds


def one_round(cluster: Cluster, number: signal.Signals) -> float:
    """Seconds from the signal to the leader until a write through another node has succeeded. The cluster is whole
    again afterwards. Raises NodeFailure when a leader that was stopped answers a linearizable read with an old
    value."""
    leader = cluster.wait_leader()
    survivors = [node for node in cluster.nodes if node is not leader]
    asyncio.run(put(leader, "seen", OLD))
    signalled_at = time.monotonic()
    leader.send_signal(number)
    seconds = asyncio.run(first_write(survivors, signalled_at)) - signalled_at
    if number == signal.SIGSTOP:
        asyncio.run(put(survivors[0], "seen", NEW))
        asyncio.run(resume_and_read(leader))
    else:
        leader.process.wait()
        leader.start()
    cluster.wait_ready()
    cluster.wait_caught_up()
    return seconds


async def put(node: Node, key: str, value: bytes) -> None:
    reply = await ask_once(node.client_port, "PUT", f"/v1/kv/{key}", value)
    if reply.status not in (200, 201):
        raise NodeFailure(f"{node.node_id} answers {reply.status}: {reply.body.decode(errors='replace')}")


async def first_write(nodes: list[Node], started_at: float) -> float:
    """The time at which the first of many writes has succeeded: one every 10 ms to each node, each on a connection of
    its own, none waiting for those before."""
    done: asyncio.Future[float] = asyncio.get_running_loop().create_future()
    attempts: list[asyncio.Task] = []
    while not done.done() and time.monotonic() < started_at + GIVE_UP_AFTER_SECONDS:
        for node in nodes:
            attempts.append(asyncio.create_task(attempt(node, len(attempts), done)))
        await asyncio.wait([done], timeout=ATTEMPT_EVERY_SECONDS)
    for task in attempts:
        task.cancel()
    await asyncio.gather(*attempts, return_exceptions=True)
    if not done.done():
        raise NodeFailure(f"no write succeeded within {GIVE_UP_AFTER_SECONDS} s")
    return done.result()


async def attempt(node: Node, number: int, done: asyncio.Future[float]) -> None:
    try:
        reply = await ask_once(node.client_port, "PUT", "/v1/kv/attempt", str(number).encode())
    except (OSError, EOFError):
        return
    if reply.status in (200, 201) and not done.done():
        done.set_result(time.monotonic())


async def resume_and_read(old_leader: Node) -> None:
    """Reads that wait at its socket while it is stopped, and reads until it has answered some after it goes on."""
    waiting = [asyncio.create_task(read(old_leader)) for _ in range(8)]
    # One turn: connected and sent, since loopback takes both at once.
    await asyncio.wait(waiting, timeout=0.05)
    old_leader.send_signal(signal.SIGCONT)
    answers = await asyncio.gather(*waiting)
    deadline = time.monotonic() + GIVE_UP_AFTER_SECONDS
    fresh = 0
    while fresh < 20 and time.monotonic() < deadline:
        answers.append(await read(old_leader))
        fresh += answers[-1] == NEW
    if any(answer not in (NEW, None) for answer in answers):
        raise NodeFailure(f"STALE: {old_leader.node_id} was stopped as leader, went on, and answered {answers}")
    if fresh < 20:
        raise NodeFailure(f"{old_leader.node_id} does not answer reads after it went on")


async def read(node: Node) -> bytes | None:
    """A linearizable read; None when the node refuses it."""
    try:
        reply = await ask_once(node.client_port, "GET", "/v1/kv/seen")
    except (OSError, EOFError):
        return None
    return reply.body if reply.status == 200 else None


if __name__ == "__main__":
    run(main)
