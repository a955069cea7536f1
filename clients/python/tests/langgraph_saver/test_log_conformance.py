"""LangGraph's suite and real graphs on logs, on three nodes that archive every entry as soon as they can."""

import asyncio

import pytest
from langgraph.checkpoint.conformance import checkpointer_test, validate
from raftd import Client
from raftd.langgraph import RaftdSaver
from testbed.archive import wait_archived
from testbed.cluster import Cluster

from . import test_both_worlds, test_conformance, test_fences, test_killed_leader
from .in_thread import InThread
from .threads import ENCRYPTED

FLAGS = ["--archive-after=0", "--election-timeout-min=1000", "--election-timeout-max=1500"]
QUICK_WAYS = ("encrypted", "function, ttl, parts")

client = test_fences.client
test_fences_of_all_writes = test_fences.test_no_write_of_a_lost_lease_changes_anything
test_fence_of_a_stalled_worker = test_fences.test_a_worker_that_was_taken_for_dead_leaves_the_finished_thread_alone
test_nested_calls = test_both_worlds.test_invoke_works_inside_of_the_nodes_of_an_ainvoke


@pytest.fixture(scope="module")
def cluster(programs, tmp_path_factory):
    with Cluster.on_free_ports(programs, tmp_path_factory.mktemp("archiving"), FLAGS) as cluster:
        cluster.start()
        yield cluster


@pytest.fixture(autouse=True)
def only_logs(urls):
    yield
    with Client(*urls, timeout=50) as client:
        assert client.get("langgraph/layout") and not list(client.list("langgraph/attachments/"))


@pytest.mark.parametrize(
    "way",
    [
        way if way in QUICK_WAYS else pytest.param(way, marks=pytest.mark.nightly(job="frameworks"))
        for way in test_conformance.WAYS
    ],
)
def test_all_capabilities_pass_while_the_leader_is_killed(way, cluster, urls, random, tiny_segments):
    test_conformance.test_all_capabilities_pass(way, cluster, urls, random)


@pytest.mark.nightly(job="frameworks")
@pytest.mark.parametrize("serde", [None, ENCRYPTED], ids=["plain", "encrypted"])
def test_all_capabilities_pass_if_every_read_is_from_the_archive(serde, cluster, client, monkeypatch):
    archived = []
    send = client._transport.call

    def call(call, lease=None):
        if "/entries" in call.request.path:
            archived.append(wait_archived(cluster.wait_leader()))
        return send(call, lease)

    @checkpointer_test("archived")
    async def saver():
        yield InThread(client, serde=serde)

    monkeypatch.setattr(client._transport, "call", call)
    monkeypatch.setattr("raftd.langgraph._log.tails.Tails.get", lambda *_: None)
    report = asyncio.run(validate(saver))
    report.print_report()
    assert any(archived) and all(result.passed for result in report.results.values())


@pytest.mark.ci
def test_no_step_is_lost_or_done_twice(cluster, urls):
    test_killed_leader.test_no_step_is_lost_or_done_twice(cluster)
    with Client(*urls, timeout=50) as client:
        assert RaftdSaver(client).migrate() == 0
