"""The files that a run's tools write depend on the run's lease."""

import asyncio
import threading
from concurrent.futures import ProcessPoolExecutor
from contextlib import suppress
from contextvars import ContextVar
from multiprocessing import get_context
from uuid import uuid4

import pytest
from langgraph.config import get_store
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.store.base import PutOp
from raftd import AsyncClient, Client, Forbidden, LeaseLost, ReplyEnded
from raftd.google_adk import RaftdArtifactService
from raftd.langgraph import RaftdSaver, RaftdStore, stream_reply, thread_replies
from replies import LONG

from .adk import CHAT
from .file_subjects import FLAGS, LARGE, VALUE_LIMIT, heaps, upload_keys
from .test_adk_replies import agent, call, chat_with
from .test_users import token_for

FOLDER = ("ada", "files")


async def job(client, node, store=None, stops_at=None, has_lease=True, thread=None, holder=None):
    """Runs a graph with this one node, and stops its reply once the event `stops_at` is set."""
    thread = thread or uuid4().hex
    graph = StateGraph(MessagesState).add_node("work", node).add_edge(START, "work")
    reply = thread_replies(client, thread).reply("r", lease_ttl=LONG)
    await reply.start(append=["Write."])

    async def run():
        async with reply, (holder or client).lease(f"langgraph/{thread}", ttl=LONG) as lease:
            compiled = graph.compile(RaftdSaver(holder or client), store=store)
            config = {"configurable": {"thread_id": thread}}
            await stream_reply(reply, compiled, None, config, lease=lease if has_lease else None)

    running = asyncio.create_task(run())
    if stops_at:
        assert await asyncio.to_thread(stops_at.wait, LONG)
        await reply.stop()
    with suppress(ReplyEnded):
        await running


class SlowTool:
    """A blocking node that does its work only after its run was stopped."""

    def __init__(self, work):
        self.work = work
        self.has_begun, self.may_work, self.has_ended = (threading.Event() for _ in range(3))
        self.outcome = None

    def node(self, _):
        self.has_begun.set()
        assert self.may_work.wait(LONG)
        try:
            self.outcome = self.work()
        except Exception as error:
            self.outcome = error
        self.has_ended.set()

    async def finish(self):
        self.may_work.set()
        assert await asyncio.to_thread(self.has_ended.wait, LONG)
        return self.outcome


@pytest.mark.parametrize("value", [{"data": b"old"}, {"data": LARGE}, None], ids=["small", "large", "delete"])
@pytest.mark.parametrize("holds_store", [False, True])
@pytest.mark.ci
async def test_a_stopped_tool_changes_no_item(started_node, holds_store, value):
    async with AsyncClient(started_node(*FLAGS).url, timeout=50) as client:
        store = RaftdStore(client)
        tool = SlowTool(lambda: (store if holds_store else get_store()).batch([PutOp(FOLDER, "report", value)]))
        await job(client, tool.node, None if holds_store else store, tool.has_begun, has_lease=holds_store)
        await store.aput(FOLDER, "report", {"data": b"new"})
        assert isinstance(await tool.finish(), LeaseLost)
        assert (await store.aget(FOLDER, "report")).value == {"data": b"new"}
        assert await heaps(client) == await upload_keys(client) == []


async def test_a_stopped_tool_may_still_read(client):
    store, folder = RaftdStore(client), (uuid4().hex,)
    await store.aput(folder, "report", {}, ttl=10)
    tool = SlowTool(lambda: [store.get(folder, "report").key, len(store.search(folder))])
    await job(client, tool.node, store, tool.has_begun)
    assert await tool.finish() == ["report", 1]


async def test_a_store_that_cannot_use_the_lease_is_not_fenced(node, started_node):
    url = started_node().url
    async with AsyncClient(node.url, timeout=50) as client, AsyncClient(url, timeout=50) as own:
        tool = SlowTool(lambda: RaftdStore(own).put((uuid4().hex,), "report", {}))
        await job(client, tool.node, None, tool.has_begun)
        assert await tool.finish() is None


async def test_a_lease_of_another_cluster_does_not_fail_a_write(node, started_node):
    async def work(_):
        await store.aput(folder, "report", {})

    async with AsyncClient(node.url, timeout=50) as client, AsyncClient(started_node().url, timeout=50) as holder:
        store, folder = RaftdStore(client), (uuid4().hex,)
        await job(client, work, holder=holder)
        assert await store.aget(folder, "report")


async def test_a_lease_from_another_address_of_the_cluster_fences_the_run(urls):
    async with AsyncClient(urls[0], timeout=50) as client, AsyncClient(urls[1], timeout=50) as holder:
        tool = SlowTool(lambda: RaftdStore(client).put((uuid4().hex,), "report", {}))
        await job(client, tool.node, None, tool.has_begun, holder=holder)
        assert isinstance(await tool.finish(), LeaseLost)


@pytest.mark.ci
async def test_the_background_work_of_a_finished_run_is_stored(client):
    async def reflect():
        await has_finished.wait()
        await get_store().aput(folder, "memory", {})

    async def work(_):
        tasks.append(asyncio.create_task(reflect()))

    tasks, has_finished, folder = [], asyncio.Event(), (uuid4().hex,)
    await job(client, work, store := RaftdStore(client))
    has_finished.set()
    await asyncio.gather(*tasks)
    assert await store.aget(folder, "memory")


async def test_a_lease_does_not_turn_an_item_into_a_file(started_node):
    async def is_file(size):
        await RaftdStore(client).aput(FOLDER, "report", {"data": bytes(size)})
        return bool(await heaps(client))

    async def work(_):
        results.append(await is_file(size))

    results = []
    async with AsyncClient(started_node(*FLAGS).url, timeout=50) as client:
        size = VALUE_LIMIT
        while await is_file(size):
            size -= 20
        # The times in an item's header vary in length.
        size -= 20
        await job(client, work, thread="t" * 200)
        assert results == [False]


async def test_a_tool_may_switch_to_a_token_without_the_lease(closed):
    async def work(_):
        token.set(own)
        await RaftdStore(client).aput(("switched",), "report", {})

    token, own = ContextVar("token"), token_for(closed, ["kv/langgraph/store/switched/*"])
    token.set(token_for(closed, ["*"]))
    async with AsyncClient(*closed.urls, token=token.get, authority=closed.authority, timeout=50) as client:
        await job(client, work)
        assert await RaftdStore(client).aget(("switched",), "report")


async def test_only_an_explicit_fence_needs_a_rule_for_the_lease(closed):
    def client_with(*rules):
        return AsyncClient(*closed.urls, token=token_for(closed, rules), authority=closed.authority, timeout=50)

    async def work(_):
        await store.aput(("narrow",), "report", {})

    rules = ["kv/langgraph/*", "sessions/langgraph/*", "leases/langgraph/narrow/*"]
    async with client_with(*rules) as client, client_with("*") as holder:
        store = RaftdStore(client)
        await job(client, work, thread="narrow", holder=holder)
        assert await store.aget(("narrow",), "report")
        async with holder.lease("other", ttl=LONG) as lease:
            with pytest.raises(Forbidden), store.fenced(lease):
                await work(None)


def put_report(url, folder):
    with Client(url, timeout=50) as client:
        RaftdStore(client).put(folder, "report", {})


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
async def test_a_process_that_a_finished_run_has_forked_is_not_fenced(node):
    def work(_):
        pool.submit(put_report, node.url, (uuid4().hex,)).result()

    with ProcessPoolExecutor(1, get_context("fork")) as pool:
        async with AsyncClient(node.url, timeout=50) as client:
            await job(client, work)
            pool.submit(put_report, node.url, folder := (uuid4().hex,)).result()
            assert await RaftdStore(client).aget(folder, "report")


@pytest.mark.parametrize("is_stopped", [True, False])
@pytest.mark.ci
async def test_a_late_artifact_is_stored_only_if_its_run_has_finished(node, is_stopped):
    async def save():
        await may_save.wait()
        return await artifacts.save_artifact(**CHAT, filename="report", artifact={"text": "late"})

    async def report():
        saving.set_result(asyncio.create_task(save()))
        if is_stopped:
            await asyncio.Event().wait()
        return "started"

    saving, may_save = asyncio.Future(), asyncio.Event()
    async with chat_with(node, agent(call("report"), "Done", tools=[report])) as chat:
        artifacts = RaftdArtifactService(chat.service._conversations.client, prefix=f"{uuid4()}/")
        running = asyncio.create_task(chat.job(reply := await chat.start("Write.")))
        await saving
        if is_stopped:
            await reply.stop()
        with suppress(ReplyEnded):
            await running
        may_save.set()
        [outcome] = await asyncio.gather(saving.result(), return_exceptions=True)
        assert isinstance(outcome, LeaseLost) if is_stopped else outcome == 0
        assert await artifacts.list_versions(**CHAT, filename="report") == ([] if is_stopped else [0])
