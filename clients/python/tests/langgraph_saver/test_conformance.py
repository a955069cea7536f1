"""LangGraph's own suite for checkpointers, whole and unchanged, on three nodes whose leader is killed meanwhile."""

import asyncio
from threading import Timer

import pytest
from langgraph.checkpoint.conformance import checkpointer_test, validate
from langgraph.checkpoint.conformance.report import ProgressCallbacks
from raftd import AsyncClient, Client
from raftd.langgraph import AsyncRaftdSaver, RaftdSaver

from .in_thread import InThread
from .threads import ENCRYPTED

WAYS = {
    "Client": lambda blocking, awaited, lease: InThread(blocking),
    "AsyncClient": lambda blocking, awaited, lease: AsyncRaftdSaver(awaited),
    "Client, awaited, lease": lambda blocking, awaited, lease: RaftdSaver(blocking, lease=lease),
    "AsyncClient, blocking, claim": lambda blocking, awaited, lease: InThread(awaited, lease=lease.claim),
    "encrypted": lambda blocking, awaited, lease: RaftdSaver(awaited, serde=ENCRYPTED),
    "not exclusive": lambda blocking, awaited, lease: InThread(blocking, exclusive=False),
    "function, ttl, parts": lambda blocking, awaited, lease: RaftdSaver(
        awaited, lease=lambda thread: lease, ttl={"default_ttl": 60}, part_size=400
    ),
}


@pytest.mark.parametrize("way", WAYS)
def test_all_capabilities_pass(way, cluster, urls, random):
    leader = cluster.wait_leader()
    kill = Timer(0.01, leader.kill)
    tests_before_the_kill = random.sample(range(1, 70), len(WAYS))[list(WAYS).index(way)]
    errors = []

    def on_test_result(capability, test, passed, error):
        errors.append(error)
        if len(errors) == tests_before_the_kill:
            kill.start()

    async def validated(blocking, lease):
        async with AsyncClient(*urls, timeout=50) as awaited:

            @checkpointer_test(way)
            async def saver():
                yield WAYS[way](blocking, awaited, lease)

            return await validate(saver, progress=ProgressCallbacks(on_test_result=on_test_result))

    with Client(*urls, timeout=50) as blocking, blocking.lease(way, ttl=600) as lease:
        report = asyncio.run(validated(blocking, lease))
    kill.join()
    assert not leader.is_running
    cluster.start([leader])
    report.print_report()
    assert not any(errors), "\n".join(filter(None, errors))
    assert all(result.passed for result in report.results.values())
