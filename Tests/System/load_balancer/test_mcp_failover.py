"""Clients of the MCP SDK write and listen through nginx, while each node is killed, and then each is stopped."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from itertools import product
from signal import SIGKILL, SIGTERM

import pytest
from testbed.cluster import Cluster
from testbed.nginx import Nginx
from testbed.support.callers import api
from testbed.timings import PATIENT_FLAGS

from .agents import READ_LIMIT
from .changes import Listener, Sight, Stream, Write
from .faults import Fault, inject
from .load import Load
from .verdict import lost_streams, missed_writes


@pytest.mark.filterwarnings("ignore:resources/subscribe is removed")
@pytest.mark.parametrize(
    ("clients", "listeners", "period", "seconds_per_fault", "is_untimed"),
    [
        pytest.param(20, 6, 1, 3, True, id="short", marks=pytest.mark.extended),
        pytest.param(200, 12, 5, 50, False, id="full", marks=pytest.mark.nightly(job="faults")),
    ],
)
def test_no_session_entry_or_notification_is_lost(
    programs, tmp_path, cleanup, clients, listeners, period, seconds_per_fault, is_untimed
):
    # A node ends with the thread that started it, so this thread outlives the cluster.
    thread = cleanup.enter_context(ThreadPoolExecutor(1))
    cluster = cleanup.enter_context(Cluster.on_free_ports(programs, tmp_path, PATIENT_FLAGS if is_untimed else []))
    cluster.start()
    with Nginx(tmp_path, cluster.nodes, is_untimed=is_untimed) as nginx:
        load = Load(nginx.url, clients, listeners, period, is_untimed)
        faults = asyncio.run(disturb(cluster, nginx, load, thread, seconds_per_fault))
    cluster.wait_caught_up()

    assert nginx.resent_posts() == []
    for failure in load.endpoint.failures:
        if not is_untimed and any(fault.met_start(failure) for fault in faults):
            continue
        concurrent = [fault for fault in faults if fault.overlaps(failure.began, failure.ended)]
        assert any(fault.explains(failure.kind, failure.node) for fault in concurrent), f"{failure} during {concurrent}"
    for fault in faults:
        assert [failure for failure in fault.volley.failures if not fault.explains(*failure)] == [], fault
    kills = [fault for fault in faults if fault.signal == SIGKILL]
    for listener in load.listeners:
        assert list(lost_streams(listener, kills, is_untimed)) == [], (listener.name, listener.mode)
        assert list(missed_writes(listener, load.writer.writes, kills)) == [], (listener.name, listener.mode)
    for node in cluster.nodes:
        for agent in load.agents:
            check_log(node, agent.name, agent.acknowledged)
        for fault in faults:
            check_log(node, fault.volley.session, fault.volley.codes, arrange=sorted)


async def disturb(cluster, nginx, load, thread, seconds):
    """A node is down for the middle third of its `seconds`."""
    loop = asyncio.get_running_loop()
    faults = []
    async with load.running():
        for signal, node in product([SIGKILL, SIGTERM], cluster.nodes):
            end = loop.time() + seconds
            await asyncio.sleep(seconds / 3)
            faults.append(await loop.run_in_executor(thread, inject, cluster, nginx, node, signal, seconds / 3))
            print(faults[-1])
            await asyncio.sleep(max(1.5, end - loop.time()))
    return faults


def check_log(node, session, codes, arrange=list):
    answer = node.get(f"/v1/sessions/{session}/entries?fields=index,code&limit={READ_LIMIT}", timeout=10)
    assert answer.status == 200, (node.node_id, session)
    entries = answer.json()["entries"]
    assert arrange(entry["code"] for entry in entries) == arrange(codes), node.node_id
    assert [entry["index"] for entry in entries] == list(range(len(codes))), (node.node_id, session)


def test_a_lost_or_reordered_entry_is_detected(node):
    for code in "ab":
        api(node).ask("POST", "/v1/sessions/log/entries", json={"code": code, "output_heap": "h"})
    check_log(node, "log", "ba", sorted)
    for acknowledged, arrange in [("abc", list), ("abc", sorted), ("ba", list)]:
        with pytest.raises(AssertionError):
            check_log(node, "log", acknowledged, arrange)


def test_only_a_kill_of_its_node_excuses_a_lost_stream_or_notification():
    stream = Stream("a", requested=0, caught_up=1, ended=10, error="reset")
    writes = [Write("uri", 1, began=10), Write("uri", 2, began=20)]
    listener = Listener("listener", "auto", [Sight(21, "uri", 2)], [stream])
    for victim, lost, missed in [("a", [], []), ("b", [stream], writes[:1])]:
        kills = [Fault(SIGKILL, victim, began=9, gone=10, restarted=11, ready=12, volley=None)]
        assert list(lost_streams(listener, kills, is_untimed=False)) == lost
        assert list(missed_writes(listener, writes, kills)) == missed
