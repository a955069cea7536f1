"""Runs the steps of a load test."""

import argparse
import json
import shlex
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from testbed import children
from testbed.cluster import Cluster
from testbed.node import NodeFailure

from .changes import Change, Resize
from .failover import Kill
from .membership import CHANGE_SECONDS, SPARES, Membership, founders
from .options import access_flags
from .results import Results
from .steps import HEAD, MAX_OPERATIONS, Step, bench_command
from .workload import Workload

MIN_WRITE_RATE = 100
"""Per second, during a kill or a change of membership. Resolves a gap to 10 ms."""
MIN_PAUSE_SECONDS = 2
"""Between changes. Exceeds a node's default request timeout, so that a request that hangs ends before the next."""


class Stopped(Exception):
    """The test cannot continue."""

    def __init__(self, status: int, *problems: str):
        self.status = status
        self.problems = problems


class Driver:
    """Takes over SIGINT, SIGTERM and SIGHUP, and forwards them to `raftctl bench`, which then deletes its data."""

    def __init__(self, raftctl: Path, options: argparse.Namespace):
        self._workload = Workload.of(options)
        self.results = Results(
            options.endpoints,
            options.connections,
            options.value_size,
            options.duration,
            self._workload,
            options.max_p99,
        )
        self._raftctl = raftctl
        self._options = options
        self._bench: children.Child | None = None
        self._signal = 0
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:  # Under nohup.
                signal.signal(number, self._forward)

    @property
    def interrupted_status(self) -> int:
        """The exit status after a signal; 0 without one."""
        return 128 + self._signal if self._signal else 0

    def raise_load(self, endpoints: str) -> None:
        """Runs the steps that the search asks for, up to --steps. Raises Stopped."""
        print(f"{HEAD}  backlog", flush=True)
        for _ in range(self._options.steps):
            rate = self.results.search.next_rate(self._options.start, MAX_OPERATIONS // self._options.duration)
            if rate is None:
                return
            step = self._measure(endpoints, rate, *(["--history"] if self._options.endpoints else []))
            self.results.steps.append(step)
            # The given nodes may leave the cluster.
            endpoints = ",".join(step.trace.history.get("endpoints", [])) or endpoints
            print(f"{step}  {'grows' if step.backlog.grows else 'steady'}", flush=True)

    def fail_over(self, cluster: Cluster) -> None:
        """Kills the leader after a third of a step, and restarts it after the election. Raises Stopped."""
        rate = self._moderate_rate
        count = rate * self._options.duration
        kill_index = cluster.wait_caught_up(cluster.running) + self._writes_among(count) // 3
        kills: list[tuple[str, int, int]] = []

        def kill_leader(bench: children.Child) -> None:
            if not self._reaches(kill_index, cluster, bench):
                return
            leader = cluster.wait_leader()
            killed_at = time.monotonic_ns()
            leader.kill()
            cluster.wait_leader()
            kills.append((leader.node_id, killed_at, time.monotonic_ns()))
            leader.start()

        print("Killing the leader during one more step.", flush=True)
        # With a count, the load outlasts an election of any length.
        step = self._measure(founders(cluster), rate, "--to=followers", "--gaps", count=count, meanwhile=kill_leader)
        began = step.trace.started_at_ns
        for node, killed_at, restarted_at in kills:
            if killed_at - began < step.result["seconds"] * 1e9:
                self.results.kill = Kill.locate(node, killed_at - began, restarted_at - began, step.trace.gaps_ns)
        if not self.results.kill:
            raise Stopped(1, "The load ended before the leader was killed. Raise --duration.")
        self.results.failover = step
        print(step, flush=True)

    def resize(self, cluster: Cluster) -> None:
        """Changes the members during one step, with a pause before and after each change. Raises Stopped."""
        rate = self._moderate_rate
        pause = max(MIN_PAUSE_SECONDS, self._options.duration // (2 * SPARES + 1))
        most_seconds = pause + 2 * SPARES * (pause + CHANGE_SECONDS)
        count = min(rate * most_seconds, MAX_OPERATIONS * 100 // (100 - self._workload.reads))
        first_index = cluster.wait_caught_up(cluster.running) + self._writes_among(rate * pause)
        membership = Membership(cluster)
        changes: list[Change] = []

        def change_members(bench: children.Child) -> None:
            if not self._reaches(first_index, cluster, bench):
                return
            try:
                for change in membership.changes():
                    changes.append(change)
                    if not self._outlasts(pause, bench):
                        break
            except NodeFailure as failure:
                self.results.problems.append(str(failure))
            # Ends the load, but not its verification.
            bench.send_signal(signal.SIGUSR1)

        print("Growing to five nodes and shrinking to three during one more step.", flush=True)
        step = self._measure(founders(cluster), rate, "--retry", "--gaps", count=count, meanwhile=change_members)
        if self.results.problems:
            self.results.failed = step
            raise Stopped(1)
        ended_at = step.trace.started_at_ns + step.result["seconds"] * 1e9
        if len(changes) < 2 * SPARES or changes[-1].completed_at_ns > ended_at:
            self.results.failed = step
            raise Stopped(1, "The load ended before the changes of membership did. Rerun on a less busy machine.")
        self.results.resize = Resize(step, changes)
        print(step, self.results.resize, sep="\n", flush=True)

    @property
    def _moderate_rate(self) -> int:
        """Half of the sustained rate."""
        sustained = self.results.search.sustained
        best = sustained.offered if sustained else int(min(step.achieved for step in self.results.steps))
        return max(MIN_WRITE_RATE * 100 // (100 - self._workload.reads), best // 2)

    def _writes_among(self, operations: int) -> int:
        return operations * (100 - self._workload.reads) // 100

    def _reaches(self, index: int, cluster: Cluster, bench: children.Child) -> bool:
        """Waits until the load has committed this index. False if the load ends first."""
        while bench.poll() is None and (cluster.nodes[0].status() or {}).get("commit_index", 0) < index:
            time.sleep(0.02)
        return bench.poll() is None and not self._signal

    def _outlasts(self, seconds: float, bench: children.Child) -> bool:
        """Waits for that time. False if the load ends first."""
        with suppress(subprocess.TimeoutExpired):
            bench.wait(seconds)
        return bench.poll() is None and not self._signal

    def _forward(self, number: int, _: object) -> None:
        self._signal = number
        if self._bench:
            self._bench.send_signal(number)

    def _measure(
        self,
        endpoints: str,
        rate: int,
        *flags: str,
        count: int | None = None,
        meanwhile: Callable[[children.Child], None] = lambda _: None,
    ) -> Step:
        """The step lasts for `count` operations, or else for --duration."""
        command = bench_command(self._raftctl, endpoints, self._options, rate)
        command += self._workload.flags(min(count or rate * self._options.duration, MAX_OPERATIONS))
        command += [f"--value-size={self._options.value_size}", "--timeline", "--cleanup", *access_flags(self._options)]
        if count:
            command.append(f"--count={count}")
        if self._options.timeout:
            command.append(f"--timeout={self._options.timeout}")
        with tempfile.TemporaryFile() as output:
            bench = self._bench = children.start([*command, *flags], stdout=output)
            try:
                if self._signal:
                    bench.send_signal(self._signal)
                meanwhile(bench)
                status = bench.wait()
            finally:
                children.stop(bench)
            output.seek(0)
            step = _parse(output.read())
        if step and status == 0 and not self._signal and not step.leaves_data:
            return step

        self.results.failed = step
        problems = _problems(step, self._workload) if step else []
        at = f"at {rate:,} {self._workload.unit}"
        if self._signal:
            problems.insert(0, f"Interrupted {at}.")
        elif not problems:
            problems.append(f"raftctl bench exited with status {status} {at}. See its message on stderr.")
        may_leave_data = step.leaves_data if step else status < 0
        if may_leave_data and self._options.endpoints:
            cluster = shlex.join(["--endpoints", endpoints, *access_flags(self._options)])
            problems.append(
                f"{self._workload.data.capitalize()} may remain under bench/. "
                f"Delete them: {self._workload.cleanup_command} {cluster}"
            )
        raise Stopped(self.interrupted_status or max(status, 1), *problems)


def _parse(output: bytes) -> Step | None:
    """None if `raftctl bench` ended without a report."""
    try:
        result = json.loads(output)
    except ValueError:
        return None
    return Step.of(result) if "acknowledged" in result else None


def _problems(step: Step, workload: Workload) -> list[str]:
    result = step.result
    at = f"at {step.offered:,} {workload.unit}"
    problems = [f"Not verified: {reason}" for reason in result.get("not_checked") or []]
    for kind in ("missing", "duplicated", "reordered"):
        if count := result.get(kind):
            problems.append(f"Acknowledged writes are {kind} {at}: {count:,}. Rerun with no other writer of bench/.")
    if count := result["errors"].get("stale read"):
        problems.append(f"Reads lacked an acknowledged append {at}: {count:,}. Rerun with no other writer of bench/.")
    if result["stopped"] == "full":
        problems.append(f"The cluster became full {at}. Lower --value-size or --duration, or add capacity.")
    elif not result["stopped"] and not result["acknowledged"]:
        errors = ", ".join(result["errors"])
        problems.append(f"No {workload.write} succeeded {at}: {errors}. Check raftctl status and your token.")
    return problems
