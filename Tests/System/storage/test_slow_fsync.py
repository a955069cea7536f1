"""A leader that stalls: in an fsync, or because its process is paused."""

import signal
import time

from testbed.node import Site
from testbed.support.callers import api
from testbed.support.commands import shared_library
from testbed.support.etcd import call
from testbed.support.grpc import PUT, request
from testbed.support.nodes import start
from testbed.support.waiting import eventually, wait_status

GATED_FSYNC = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <unistd.h>
int fdatasync(int file) {
    __typeof__(fdatasync) *next = dlsym(RTLD_NEXT, "fdatasync");
    while (access(getenv("FSYNC_GATE"), F_OK) == 0) usleep(10000);
    return next(file);
}
"""
"""Blocks fdatasync for as long as the file $FSYNC_GATE exists."""


def test_the_only_voter_survives_a_slow_fsync_and_names_its_disk(new_cluster, connect, tmp_path):
    cluster, gate = new_cluster(count=2, joins=True), tmp_path / "gate"
    voter, learner = cluster.nodes
    voter.site = Site(launcher=("env", f"LD_PRELOAD={shared_library(GATED_FSYNC, tmp_path)}", f"FSYNC_GATE={gate}"))
    learner.arguments.append("--join-as-learner")
    start(voter, learner)
    cluster.wait_ready(timeout=60)
    wait_status(voter, "to list the learner", lambda status: status["learners"] == [learner.node_id])
    cluster.wait_caught_up()
    reason = f"the disk of {voter.node_id} has not finished writing them"

    def reports_reason(node):
        response = node.ask("/readyz")
        return reason in node.logged or (response is not None and reason in response.text)

    gate.touch()
    connect(voter).start(PUT, request(b"key", b"value"))
    cluster.wait_for("the voter to name its disk", lambda: reports_reason(voter))
    # The reason must also survive encoding in a heartbeat.
    cluster.wait_for("the learner to report the same", lambda: reports_reason(learner))
    gate.unlink()
    cluster.wait_ready()
    for node in cluster.nodes:
        assert api(node).get("key").text == "value"


def test_a_pause_of_the_leader_does_not_renew_leases(member):
    def remaining():
        return int(call(api(member), "lease/timetolive", ID=1).json()["TTL"])

    assert call(api(member), "lease/grant", ID=1, TTL=3600).status == 200
    # Far enough from the whole TTL that rounding cannot hide a renewal.
    eventually("the lease to age", lambda: remaining() <= 3598)
    before = remaining()
    member.send_signal(signal.SIGSTOP)
    # Longer than the election timeout.
    time.sleep(2.5)
    member.send_signal(signal.SIGCONT)
    # After a write the leader has certainly noticed the pause.
    assert api(member).put("key", "value").status == 201
    assert 0 < remaining() <= before
