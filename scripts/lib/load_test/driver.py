"""Runs the steps of a load test."""

import argparse
import json
import shlex
import signal
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from testbed import children
from testbed.cluster import Cluster

from .backlog import samples_from_timeline
from .failover import Kill
from .options import access_flags
from .results import Results
from .steps import HEAD, MAX_OPERATIONS, Step, bench_command
from .workload import Workload

MIN_FAILOVER_RATE = 100
"""In writes per second. Resolves a gap to 10 ms."""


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
            step = self._measure(endpoints, rate)
            self.results.steps.append(step)
            print(f"{step}  {'grows' if step.backlog.grows else 'steady'}", flush=True)

    def fail_over(self, cluster: Cluster) -> None:
        """Kills the leader after a third of a step, and restarts it after the election. Raises Stopped."""
        sustained = self.results.search.sustained
        best = sustained.offered if sustained else int(min(step.achieved for step in self.results.steps))
        write_percent = 100 - self._workload.reads
        rate = max(MIN_FAILOVER_RATE * 100 // write_percent, best // 2)
        count = rate * self._options.duration
        kill_index = cluster.wait_caught_up() + count * write_percent // 100 // 3
        kills: list[tuple[str, int, int]] = []

        def kill_leader(bench: children.Child) -> None:
            while bench.poll() is None and (cluster.nodes[0].status() or {}).get("commit_index", 0) < kill_index:
                time.sleep(0.02)
            if self._signal or bench.poll() is not None:
                return
            leader = cluster.wait_leader()
            killed_at = time.monotonic_ns()
            leader.kill()
            cluster.wait_leader()
            kills.append((leader.node_id, killed_at, time.monotonic_ns()))
            leader.start()

        print("Killing the leader during one more step.", flush=True)
        # With --count, the load outlasts an election of any length.
        flags = ["--to=followers", "--gaps", f"--count={count}"]
        step = self._measure(cluster.endpoints, rate, *flags, meanwhile=kill_leader)
        began, gaps = step.result.pop("started_at_ns"), step.result.pop("gaps_ns")
        for node, killed_at, restarted_at in kills:
            if killed_at - began < step.result["seconds"] * 1e9:
                self.results.kill = Kill.locate(node, killed_at - began, restarted_at - began, gaps)
        if not self.results.kill:
            raise Stopped(1, "The load ended before the leader was killed. Raise --duration.")
        self.results.failover = step
        print(step, flush=True)

    def _forward(self, number: int, _: object) -> None:
        self._signal = number
        if self._bench:
            self._bench.send_signal(number)

    def _measure(
        self, endpoints: str, rate: int, *flags: str, meanwhile: Callable[[children.Child], None] = lambda _: None
    ) -> Step:
        command = bench_command(self._raftctl, endpoints, self._options, rate)
        command += self._workload.flags(min(rate * self._options.duration, MAX_OPERATIONS))
        command += [f"--value-size={self._options.value_size}", "--timeline", "--cleanup", *access_flags(self._options)]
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
        if step and "backlog" not in step.result:
            if self._workload.reads:
                raise Stopped(1, f"{self._raftctl} is too old for reads. Run scripts/build, or change RAFTD_BIN_DIR.")
            step.result["backlog"] = samples_from_timeline(rate, self._options.duration, step.result["timeline"])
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
    return Step(result) if "acknowledged" in result else None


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
