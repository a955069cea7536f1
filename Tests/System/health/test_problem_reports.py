"""/v1/cluster, raftctl, the metrics and the log report each problem in time, and the cluster recovers.

Each problem is a context manager. It yields the text of the report, and a check of the metrics.
"""

import os
import subprocess
import time
from contextlib import contextmanager

import pytest
from testbed import children
from testbed.paced_load import PacedLoad
from testbed.small_disk import on_small_disks
from testbed.support.nodes import roles
from testbed.timings import HANG_SECONDS, PATIENT_FLAGS


def is_served(cluster, path, text):
    return any(text in response.text for node in cluster.running if (response := node.ask(path)))


def has_metric(cluster, line):
    return lambda: is_served(cluster, "/metrics", f"\n{line}\n")


def run_raftctl(cluster, command):
    words = [cluster.programs.raftctl, command, "--endpoints", cluster.endpoints]
    return subprocess.run(words, capture_output=True, text=True)


@contextmanager
def one_killed(cluster):
    _, (node, _) = roles(cluster)
    node.kill()
    yield f"{node.node_id} is unreachable", has_metric(cluster, f'raftd_peer_reachable{{peer="{node.node_id}"}} 0')
    node.start()


@contextmanager
def two_killed(cluster):
    _, followers = roles(cluster)
    for node in followers:
        node.kill()
    yield "has no leader", has_metric(cluster, "raftd_raft_has_leader 0")
    for node in followers:
        node.start()


@contextmanager
def full_disk(cluster, disks):
    _, (node, _) = roles(cluster)
    disks[node.node_id].fill()
    yield f"the disk of {node.node_id} ", has_metric(cluster, 'raftd_check_ok{check="disk"} 0')
    disks[node.node_id].free()


@contextmanager
def slow_disk(cluster):
    """Each fsync takes 400 ms."""
    _, (node, _) = roles(cluster)

    def is_counted():
        lines = node.get("/metrics").text.splitlines()
        counts = dict(line.split() for line in lines if line.startswith("raftd_log_sync_seconds_bucket"))
        fast, total = (counts[f'raftd_log_sync_seconds_bucket{{le="{bound}"}}'] for bound in ("0.25", "+Inf"))
        return int(total) > int(fast)

    delay = ["-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_exit=400000"]
    tracer = children.start(["strace", "-f", "-q", "-o", os.devnull, *delay, "-p", str(node.process.pid)])
    try:
        yield f"the disk of {node.node_id} is slow", is_counted
    finally:
        children.stop(tracer)


def expect_reports(cluster, problem, seconds):
    offsets = {node.log: node.log.stat().st_size for node in cluster.nodes}
    with problem as (text, is_in_metrics):
        began = time.monotonic()
        pending = {
            "/v1/cluster": lambda: is_served(cluster, "/v1/cluster", text),
            "raftctl health": lambda: text in run_raftctl(cluster, "health").stdout,
            "raftctl status": lambda: text in run_raftctl(cluster, "status").stdout,
            "the metrics": is_in_metrics,
            "the log": lambda: any(text.encode() in log.read_bytes()[offset:] for log, offset in offsets.items()),
        }
        while pending:
            for place, is_reported in list(pending.items()):
                is_found = is_reported()
                waited = time.monotonic() - began
                assert waited <= seconds, f"{text!r} is late in {list(pending)}"
                if is_found:
                    print(f"{text!r} is in {place} after {waited:.1f} s")
                    del pending[place]


@pytest.mark.root
@pytest.mark.debian("strace")
@pytest.mark.parametrize(
    ("seconds", "flags"),
    [
        pytest.param(HANG_SECONDS, PATIENT_FLAGS, id="short", marks=pytest.mark.extended),
        pytest.param(3, [], id="full", marks=pytest.mark.nightly(job="faults")),
    ],
)
def test_problems_are_reported_everywhere(tmp_path, cleanup, seconds, flags):
    cluster, disks = cleanup.enter_context(on_small_disks(tmp_path, 128, flags))

    def wait_healthy():
        cluster.wait_for("a healthy cluster", lambda: run_raftctl(cluster, "health").returncode == 0, HANG_SECONDS)

    wait_healthy()
    # An idle node does not use its disk.
    with PacedLoad([node.client_port for node in cluster.nodes], 75, connections=3, keys=1, value_bytes=10_000):
        for problem in (one_killed(cluster), two_killed(cluster), full_disk(cluster, disks), slow_disk(cluster)):
            expect_reports(cluster, problem, seconds)
            wait_healthy()
