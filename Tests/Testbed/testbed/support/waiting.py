"""Waits for what nodes do not announce."""

import time

import pytest


def eventually(what, condition, seconds=150):
    """Asks until `condition` returns something true, and returns that. The default outlasts the minute for which a
    few slow fsyncs degrade the health status."""
    start = time.monotonic()
    while (waited := time.monotonic() - start) < seconds:
        if result := condition():
            return result
        time.sleep(min(0.01 + waited / 10, 0.2))
    pytest.fail(f"waited {seconds} s in vain for {what}")


def wait_logged(node, text):
    eventually(f"{node.node_id} to log {text!r}", lambda: text in node.logged or not node.is_running)
    assert text in node.logged, f"{node.node_id} ended without logging {text!r}"


def wait_status(node, what, condition):
    """Until `condition` holds for the node's /raft/status."""
    eventually(f"{node.node_id} {what}", lambda: (status := node.status()) and condition(status))


def wait_voters(cluster, count):
    """Until every running node knows of so many voters, and of no learner."""
    for node in cluster.running:
        wait_status(node, f"to know {count} voters", lambda s: len(s["peer_addrs"]) == count and s["learners"] == [])
