"""Nodes restart one after the other, while clients read and write through nginx."""

import time
from concurrent.futures import ThreadPoolExecutor
from itertools import count
from threading import Event

import pytest
from testbed.client import Client
from testbed.cluster import Cluster
from testbed.nginx import Nginx
from testbed.timings import PATIENT_FLAGS


@pytest.mark.parametrize(
    ("clients", "rounds", "is_untimed"),
    [
        pytest.param(8, 1, True, id="short", marks=[pytest.mark.extended, pytest.mark.ci]),
        pytest.param(32, 2, False, id="full", marks=pytest.mark.nightly(job="faults")),
    ],
)
def test_a_rolling_restart_fails_no_request(programs, tmp_path, cleanup, clients, rounds, is_untimed):
    flags = ["--drain-wait=2000", *(PATIENT_FLAGS if is_untimed else [])]
    cluster = cleanup.enter_context(Cluster.on_free_ports(programs, tmp_path, flags))
    cluster.start()
    nginx = cleanup.enter_context(Nginx(tmp_path, cluster.nodes, is_untimed=is_untimed))
    pool = cleanup.enter_context(ThreadPoolExecutor(clients))
    is_over = Event()
    cleanup.callback(is_over.set)
    callers = [pool.submit(call_until, is_over, nginx.port, number) for number in range(clients)]
    for node in cluster.nodes * rounds:
        time.sleep(1)
        node.stop(timeout=30)
        nginx.start_node(cluster, node)
    time.sleep(1)
    is_over.set()
    for caller in callers:
        caller.result()


def call_until(is_over, port, number):
    key = f"/v1/kv/caller-{number}"
    with Client(port, timeout=60) as client:
        for turn in count():
            value = f"{number}/{turn}".encode() * 100
            send(client, "PUT", key, value)
            assert send(client, "GET", key) == value
            send(client, "POST", f"/v1/sessions/caller-{number}/entries", b'{"code":"x = 1","output_heap":"heap-1"}')
            send(client, "DELETE", key)
            if is_over.is_set():
                return


def send(client, method, path, body=b""):
    answer = client.request(method, path, body, {"Content-Type": "application/json"})
    assert answer.status < 300, f"{method} {path}: {answer}"
    return answer.body
