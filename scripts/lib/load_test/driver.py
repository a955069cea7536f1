"""Runs the steps of a load test."""

import argparse
import json
import signal
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from testbed import children
from testbed.cluster import Cluster

from .failover import Kill
from .results import Results
from .steps import HEAD, Step, bench_command

MAX_KEYS = 10_000_000
"""The limit of `raftctl bench --keys`. Each put needs its own key, since only a key's last write can be verified."""
MIN_FAILOVER_RATE = 100
"""Resolves a gap to 10 ms."""


class Stopped(Exception):
    """The test cannot continue."""

    def __init__(self, status: int, *problems: str):
        self.status = status
        self.problems = problems


class Driver:
    """Takes over SIGINT, SIGTERM and SIGHUP, and forwards them to `raftctl bench`, which then deletes its keys."""

    def __init__(self, raftctl: Path, options: argparse.Namespace):
        self.results = Results(options.endpoints, options.connections, options.value_size, options.duration)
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
        """Doubles the rate until two steps in a row fall short, since one stall is not saturation. Raises Stopped."""
        print(HEAD, flush=True)
        for number in range(self._options.steps):
            rate = self._options.start << number
            if len(self.results.saturated) == 2 or rate * self._options.duration > MAX_KEYS:
                return
            step = self._measure(endpoints, rate)
            self.results.steps.append(step)
            print(step, flush=True)

    def fail_over(self, cluster: Cluster) -> None:
        """Kills the leader after a third of a step, and restarts it after the election. Raises Stopped."""
        best = self.results.sustained or self.results.steps[0]
        rate = max(MIN_FAILOVER_RATE, int(best.offered if best.is_sustained else best.achieved) // 2)
        count = rate * self._options.duration
        kill_index = cluster.wait_caught_up() + count // 3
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
        flags = ["--to=followers", "--timeline", "--gaps", f"--count={count}"]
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
        command += [f"--keys={rate * self._options.duration}", f"--value-size={self._options.value_size}", "--cleanup"]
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
        if step and status == 0 and not self._signal and not step.result["keys_left"]:
            return step

        self.results.failed = step
        problems = _problems(step) if step else []
        if self._signal:
            problems.insert(0, f"Interrupted at {rate:,} puts/s.")
        elif not problems:
            problems.append(f"raftctl bench exited with status {status} at {rate:,} puts/s. See its message on stderr.")
        may_leave_keys = step.result["keys_left"] if step else status < 0
        if may_leave_keys and self._options.endpoints:
            problems.append(
                f"Keys may remain under bench/. Delete them: raftctl bench --cleanup --count 0 --endpoints {endpoints}"
            )
        raise Stopped(self.interrupted_status or max(status, 1), *problems)


def _parse(output: bytes) -> Step | None:
    """None if `raftctl bench` ended without a report."""
    try:
        result = json.loads(output)
    except ValueError:
        return None
    return Step(result) if "puts" in result else None


def _problems(step: Step) -> list[str]:
    result = step.result
    at = f"at {step.offered:,} puts/s"
    problems = [f"Not verified: {reason}" for reason in result.get("not_checked") or []]
    if missing := result.get("missing"):
        problems.append(f"Acknowledged writes are missing {at}: {missing:,}. Rerun with no other writer of bench/.")
    if result["stopped"] == "full":
        problems.append(f"The cluster became full {at}. Lower --value-size or --duration, or add capacity.")
    elif not result["stopped"] and not result["acknowledged"]:
        problems.append(f"No put succeeded {at}: {', '.join(result['errors'])}. Check raftctl status and your token.")
    return problems
