"""Twenty workers share 300 tasks, while one of them is killed every two seconds.

Usage: python examples/fleet.py [--mixed] [--seed SEED] [NODE...]

Start three nodes with scripts/cluster first. A worker holds the lease of a task while it runs it, and records each
step in the task's log. When it is killed, the lease expires, and another worker resumes after the last step. Finally,
all logs are verified: the exit status is 1 if a task is incomplete, or a step was recorded twice.
"""

import argparse
import os
import sys
import time
from multiprocessing import Process
from pathlib import Path
from random import Random, SystemRandom

from raftd import Client, LeaseHeld, LeaseLost, Session, Unavailable

NODES = ["http://127.0.0.1:8001", "http://127.0.0.1:8002", "http://127.0.0.1:8003"]
WORKERS = 20
TASKS = 300
STEPS = 10
STEP_SECONDS = 0.1
LEASE_SECONDS = 3
"""How long the task of a killed worker waits for another one. A new leader restarts the timer, so this TTL
must be shorter than the interval between leader failures."""
SECONDS_BETWEEN_KILLS = 2.0


def work(nodes: list[str], tasks: list[str]) -> None:
    """Runs one worker until the fleet has completed all tasks."""
    with Client(*nodes) as client:
        while tasks:
            task = tasks.pop(0)
            try:
                finish(client, task)
            except (LeaseHeld, LeaseLost, Unavailable):
                # Another worker has the task, or will take it. It may die, so retry later.
                tasks.append(task)


def work_in_javascript(nodes: list[str], tasks: list[str]) -> None:
    """Replaces this process with worker.js."""
    os.execvp("node", ["node", str(Path(__file__).with_name("worker.js")), ",".join(nodes), *tasks])


def finish(client: Client, task: str) -> None:
    """Runs the remaining steps."""
    log = client.session(task)
    if progress(log)[0] == STEPS:
        return
    with client.lease(task, ttl=LEASE_SECONDS, wait=1) as lease:
        done, total = progress(log)
        for step in range(done, STEPS):
            time.sleep(STEP_SECONDS)
            total += step
            # Recording the last step atomically releases the lease.
            claim = lease.ending if step == STEPS - 1 else lease
            log.append(f"total += {step}", f"total={total}", expected_index=step, lease=claim)


def progress(log: Session) -> tuple[int, int]:
    """Returns the number of completed steps and the running total, which is the task's whole heap."""
    last = log.latest()
    return (0, 0) if last is None else (last.index + 1, int(last.output_heap.removeprefix("total=")))


def run(nodes: list[str], tasks: list[str], random: Random, is_mixed: bool) -> int:
    """Runs the fleet on the tasks, and returns how many workers were killed."""

    def start(number: int) -> Process:
        target = work_in_javascript if is_mixed and number % 2 else work
        worker = Process(target=target, args=(nodes, random.sample(tasks, len(tasks))), daemon=True)
        worker.start()
        return worker

    workers = [start(number) for number in range(WORKERS)]
    killed = 0
    time.sleep(SECONDS_BETWEEN_KILLS)
    # A worker exits only when all tasks are complete.
    while all(worker.is_alive() for worker in workers):
        victim = random.randrange(WORKERS)
        workers[victim].kill()
        workers[victim].join()
        workers[victim] = start(victim)
        killed += 1
        time.sleep(SECONDS_BETWEEN_KILLS)
    for worker in workers:
        worker.join()
    if any(worker.exitcode for worker in workers):
        sys.exit("a worker has failed; it says above why")
    return killed


def faults(nodes: list[str], tasks: list[str]) -> list[str]:
    """The tasks whose log is not what a single worker would have written."""
    with Client(*nodes) as client:
        logs = {task: [(entry.code, entry.output_heap) for entry in client.session(task).entries()] for task in tasks}
    expected = [(f"total += {step}", f"total={sum(range(step + 1))}") for step in range(STEPS)]
    return [f"{task}: {log}" for task, log in logs.items() if log != expected]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=SystemRandom().randrange(1_000_000), help="chooses who is killed")
    parser.add_argument("--mixed", action="store_true", help="half of the workers are worker.js, in Node.js")
    parser.add_argument("nodes", nargs="*", default=NODES, metavar="NODE", help="default: those of scripts/cluster")
    options = parser.parse_args()
    print(f"seed {options.seed}", flush=True)
    fleet = f"fleet-{time.time_ns()}"
    tasks = [f"{fleet}/task-{number}" for number in range(TASKS)]
    killed = run(options.nodes, tasks, Random(options.seed), options.mixed)
    found = faults(options.nodes, tasks)
    print(f"{killed} workers were killed; {TASKS - len(found)} of {TASKS} tasks are done, each step once")
    if options.mixed:
        with Client(*options.nodes) as client:
            steps = sum(entry.meta == {"by": "js"} for task in tasks for entry in client.session(task).entries())
        print(f"{steps} of {TASKS * STEPS} steps were done in JavaScript")
    print("\n".join(found[:10]))
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
