"""`raftctl lock`: a command that runs while it holds a lease."""

import os
import re
from pathlib import Path
from signal import SIGKILL, SIGTERM

import pytest
from testbed.support.callers import api
from testbed.support.nodes import pause

SHORT_TTL = 7
"""For tests that wait for a renewal or the expiry. The lease survives a stall of 3 s."""


@pytest.fixture
def lock(programs, member, spawn):
    """Starts a line of shell under the lease `job`."""
    command = [programs.raftctl, "lock", "job", "--endpoints", member.cluster_address]
    return lambda script, *flags, ttl=600: spawn(*command, "--ttl", ttl, *flags, "--", "sh", "-c", script)


def lock_with_child(lock):
    """A shell that waits for a process in the background, and the id of that process."""
    command = lock('setsid sleep 300 & echo "child $!."; wait', ttl=SHORT_TTL)
    command.wait_for(".")
    return command, int(re.match(r"child (\d+)", command.output)[1])


def take_lease_away(node):
    """Returns the token that it had."""
    token = api(node).ask("GET", "/v1/leases/job").json()["token"]
    assert api(node).ask("DELETE", f"/v1/leases/job?token={token:d}").status == 200
    return token


def runs(pid):
    """A zombie does not."""
    try:
        return not Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].startswith(" Z")
    except (FileNotFoundError, ProcessLookupError):
        return False


def test_one_command_runs_at_a_time(lock, member, tmp_path):
    file = tmp_path / "steps"
    commands = [lock(f"printf b >> {file}; sleep 0.05; printf e >> {file}; exit 7") for _ in range(4)]
    for command in commands:
        assert command.wait() == 7, command.output
    assert file.read_text() == "bebebebe"
    assert api(member).ask("GET", "/v1/leases/job").status == 404


def test_a_command_ends_with_its_lease(lock, member):
    command = lock('echo "holds $RAFTCTL_LEASE."; exec sleep 60', ttl=SHORT_TTL)
    command.wait_for(".")
    late = lock("echo never", "--wait", 0)
    assert late.wait() == 3 and "never" not in late.output, late.output
    token = take_lease_away(member)
    assert f"holds job;{token}." in command.output
    assert command.wait() == 75, command.output
    assert "the lease job was lost" in command.output


def test_a_lost_lease_ends_all_that_its_command_has_started(lock, member):
    command, child = lock_with_child(lock)
    take_lease_away(member)
    assert command.wait() == 75, command.output
    assert not runs(child)


@pytest.mark.parametrize("signal", [SIGTERM, SIGKILL])
def test_nothing_outlives_a_lock_that_is_ended(lock, signal):
    command, child = lock_with_child(lock)
    command.process.send_signal(signal)
    # The next one begins when nothing of the first is left.
    assert lock(f"kill -0 {child} 2>&1").wait() != 0
    assert not runs(child)
    command.wait()


def test_what_a_command_leaves_behind_is_named(lock, member):
    command = lock("sleep 301 > /dev/null 2>&1 & exit 4")
    assert command.wait() == 4
    line = command.output.rpartition("left processes running: ")[2]
    assert "sleep 301" in line, command.output
    left = int(re.match(r"\d+", line)[0])
    assert runs(left)
    os.kill(left, SIGKILL)
    assert api(member).ask("GET", "/v1/leases/job").status == 404


@pytest.mark.extended
@pytest.mark.parametrize("hangs", [True, False])
def test_holder_and_waiter_outlast_their_node(programs, cluster, spawn, random, hangs):
    leader = cluster.wait_leader()
    endpoints = random.choice([leader.cluster_address, leader.url, cluster.endpoints])
    ttl = random.choice([SHORT_TTL, SHORT_TTL + 1])
    command = [programs.raftctl, "lock", "job", "--endpoints", endpoints, "--ttl", ttl, "--", "sh", "-c"]
    holder = spawn(*command, f"echo held; sleep {2 * ttl}")
    holder.wait_for("held")
    waiter = spawn(*command, "exit 7")
    waiter.wait_for("waiting for job")
    if hangs:
        pause(leader)
    else:
        leader.kill()
    assert holder.wait() == 0, holder.output
    assert waiter.wait() == 7, waiter.output
