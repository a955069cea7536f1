"""Outside `stream_reply`, the files that a run writes depend on its lease too."""

import asyncio
from contextlib import ExitStack, nullcontext, suppress
from contextvars import Context, ContextVar, copy_context
from uuid import uuid4

import pytest
from google.adk.runners import Runner
from google.genai.types import Content, Part
from langchain_core.runnables.config import var_child_runnable_config
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.types import Command, interrupt
from raftd import AsyncClient, LeaseLost
from raftd._leases import requests as leases
from raftd.google_adk import RaftdArtifactService, RaftdSessionService
from raftd.langgraph import RaftdSaver, RaftdStore
from replies import LONG

from .adk import CHAT, USER
from .test_adk_replies import agent, call
from .test_file_fences import SlowTool
from .test_users import token_for

INPUT = {"messages": []}


def graph_with(node, saver, is_nested=False):
    builder = StateGraph(MessagesState).add_node("work", node).add_edge(START, "work")
    return graph_with(builder.compile(), saver) if is_nested else builder.compile(saver)


def new_thread():
    return {"configurable": {"thread_id": uuid4().hex}}


@pytest.mark.parametrize("given", ["lease", "function", "claim"])
@pytest.mark.parametrize("method", ["ainvoke", "astream", "subgraph"])
@pytest.mark.ci
async def test_the_tool_of_a_cancelled_graph_changes_no_item(client, method, given):
    async def run():
        async with client.lease(uuid4().hex, ttl=LONG) as lease:
            held.set(lease)
            saver = RaftdSaver(client, lease={"lease": lease, "claim": lease.claim}.get(given, lambda _: held.get()))
            graph = graph_with(tool.node, saver, method == "subgraph")
            with ExitStack() as stack:
                if given == "claim":
                    stack.enter_context(store.fenced(lease.claim))
                if method == "astream":
                    return [each async for each in graph.astream(INPUT, new_thread())]
                return await graph.ainvoke(INPUT, new_thread())

    held, folder = ContextVar("held"), (uuid4().hex,)
    store = RaftdStore(client)
    tool = SlowTool(lambda: store.put(folder, "report", {}))
    running = asyncio.create_task(run())
    assert await asyncio.to_thread(tool.has_begun.wait, LONG)
    running.cancel()
    await asyncio.wait([running])
    assert isinstance(await tool.finish(), LeaseLost)
    assert await store.aget(folder, "report") is None


def test_the_tool_of_a_stalled_graph_changes_no_item(client):
    def work(_):
        store.put(folder, "report", {"by": "the holder"})
        client._transport.call(leases.release(lease.name, lease.token, LONG))
        store.put(folder, "report", {"by": "a former holder"})

    store, folder = RaftdStore(client), (uuid4().hex,)
    with pytest.raises(LeaseLost), client.lease(uuid4().hex, ttl=LONG) as lease:
        graph_with(work, RaftdSaver(client, lease=lease)).invoke(INPUT, new_thread())
    assert store.get(folder, "report").value == {"by": "the holder"}


@pytest.mark.parametrize("given", ["lease", "function", "claim", "ending", "fenced"])
@pytest.mark.parametrize("inherits", ["context", "config"])
def test_the_background_work_of_a_finished_graph_is_stored(client, given, inherits):
    def work(_):
        contexts.append(copy_context() if inherits == "context" else Context())
        contexts[0].run(var_child_runnable_config.set, var_child_runnable_config.get())

    def reflect():
        contexts[0].run(store.put, folder, "memory", {})

    held, folder, contexts = ContextVar("held"), (uuid4().hex,), []
    store = RaftdStore(client)
    with client.lease(uuid4().hex, ttl=LONG) as lease, ExitStack() as stack:
        held.set(lease)
        if given == "fenced":
            stack.enter_context(store.fenced(lease))
        saver = RaftdSaver(client, lease={"function": lambda _: held.get(), "claim": lease.claim}.get(given, lease))
        graph_with(work, saver).invoke(INPUT, new_thread())
        if given == "ending":
            client.put("result", "", lease=lease.ending)
            reflect()
    reflect()
    assert store.get(folder, "memory")


@pytest.mark.parametrize("end", ["return", "interrupt", "error"])
@pytest.mark.parametrize(("durability", "is_nested"), [("async", False), ("exit", False), ("sync", True)])
@pytest.mark.parametrize("is_awaited", [False, True])
def test_an_error_after_the_graph_spares_its_background_work(client, end, durability, is_nested, is_awaited):
    def work(_):
        contexts.append(copy_context())
        if end == "interrupt":
            interrupt("Continue?")
        if end == "error":
            raise ConnectionError

    folder, contexts = (uuid4().hex,), []
    store = RaftdStore(client)
    with suppress(ConnectionError), client.lease(uuid4().hex, ttl=LONG) as lease:
        graph = graph_with(work, RaftdSaver(client, lease=lease), is_nested)
        if is_awaited:
            asyncio.run(graph.ainvoke(INPUT, new_thread(), durability=durability))
        else:
            graph.invoke(INPUT, new_thread(), durability=durability)
        raise ConnectionError
    with pytest.raises(LeaseLost) if end == "error" else nullcontext():
        contexts[0].run(store.put, folder, "memory", {})
    assert bool(store.get(folder, "memory")) == (end != "error")


def test_a_node_that_fails_after_its_pause_is_fenced(client):
    def work(_):
        interrupt("Continue?")
        contexts.append(copy_context())
        raise ConnectionError

    thread, contexts = new_thread(), []
    with suppress(ConnectionError), client.lease(uuid4().hex, ttl=LONG) as lease:
        for input in INPUT, Command(resume="yes"):
            graph_with(work, RaftdSaver(client, lease=lease)).invoke(input, thread)
    with pytest.raises(LeaseLost):
        contexts[0].run(RaftdStore(client).put, (uuid4().hex,), "report", {})


def test_a_node_that_the_next_holder_has_finished_stays_fenced(client):
    def work(_):
        contexts.append(copy_context())
        if len(contexts) == 1:
            raise ConnectionError

    held, thread, contexts = ContextVar("held"), new_thread(), []
    graph = graph_with(work, RaftdSaver(client, lease=lambda _: held.get()))
    for input in INPUT, None:
        with suppress(ConnectionError), client.lease("resumed", ttl=LONG) as lease:
            held.set(lease)
            graph.invoke(input, thread)
    with pytest.raises(LeaseLost):
        contexts[0].run(RaftdStore(client).put, (uuid4().hex,), "report", {})


async def test_a_tool_of_a_graph_may_switch_to_a_token_without_the_lease(closed):
    async def work(_):
        token.set(own)
        await RaftdStore(client).aput(("switched",), "report", {})

    token, own = ContextVar("token"), token_for(closed, ["kv/langgraph/store/switched/*"])
    token.set(token_for(closed, ["*"]))
    async with AsyncClient(*closed.urls, token=token.get, authority=closed.authority, timeout=50) as client:
        async with client.lease("switching", ttl=LONG) as lease:
            await graph_with(work, RaftdSaver(client, lease=lease)).ainvoke(INPUT, new_thread())
        assert await RaftdStore(client).aget(("switched",), "report")


@pytest.mark.parametrize("end", ["finished", "failed", "caught", "lost"])
async def test_a_late_artifact_is_stored_only_if_its_holder_has_finished(client, end):
    async def save():
        await may_save.wait()
        return await artifacts.save_artifact(**CHAT, filename="report", artifact={"text": "late"})

    may_save, prefix = asyncio.Event(), f"{uuid4()}/"
    artifacts = RaftdArtifactService(client, prefix=prefix)
    with suppress(ConnectionError, LeaseLost):
        async with RaftdSessionService(client, prefix=prefix).exclusive(**CHAT, lease_ttl=LONG) as held:
            with ExitStack() as stack:
                if end == "caught":
                    stack.enter_context(suppress(ConnectionError))
                    stack.enter_context(artifacts.fenced(held.lease))
                saving = asyncio.create_task(save())
                if end == "lost":
                    await client._transport.call(leases.release(held.lease.name, held.lease.token, LONG))
                    with suppress(LeaseLost):
                        await client.put("late", "", lease=held.lease)
                elif end != "finished":
                    raise ConnectionError
    may_save.set()
    [outcome] = await asyncio.gather(saving, return_exceptions=True)
    assert outcome == 0 if end == "finished" else isinstance(outcome, LeaseLost)


@pytest.mark.parametrize("is_cancelled", [False, True])
async def test_an_error_after_the_agents_answer_spares_its_background_work(client, is_cancelled):
    async def save():
        await may_save.wait()
        return await artifacts.save_artifact(**CHAT, filename="report", artifact={"text": "late"})

    async def report():
        saving.set_result(asyncio.create_task(save()))
        if is_cancelled:
            await asyncio.Event().wait()
        return "started"

    async def job():
        async with RaftdSessionService(client, prefix=prefix).exclusive(**CHAT, lease_ttl=LONG) as held:
            root = agent("Hello", call("report"), "Done", tools=[report])
            runner = Runner(app_name="app", agent=root, session_service=held, auto_create_session=True)
            for text in "Hello", "Write.":
                message = Content(role="user", parts=[Part(text=text)])
                async for _ in runner.run_async(user_id="user", session_id="chat", new_message=message):
                    pass
            raise ConnectionError

    saving, may_save, prefix = asyncio.Future(), asyncio.Event(), f"{uuid4()}/"
    artifacts = RaftdArtifactService(client, prefix=prefix)
    running = asyncio.create_task(job())
    await saving
    if is_cancelled:
        running.cancel()
    with pytest.raises(asyncio.CancelledError if is_cancelled else ConnectionError):
        await running
    may_save.set()
    [outcome] = await asyncio.gather(saving.result(), return_exceptions=True)
    assert isinstance(outcome, LeaseLost) if is_cancelled else outcome == 0


async def test_the_reader_of_an_abandoned_generator_is_not_fenced(client):
    async def events():
        async with RaftdSessionService(client, prefix=prefix).exclusive(**CHAT, lease_ttl=LONG):
            yield

    prefix = f"{uuid4()}/"
    await anext(stream := events())
    await asyncio.ensure_future(stream.aclose())
    await RaftdArtifactService(client, prefix=prefix).save_artifact(**CHAT, filename="a", artifact={"text": "a"})


async def test_the_reader_of_interleaved_generators_is_not_fenced(client):
    async def events(session_id):
        async with RaftdSessionService(client, prefix=prefix).exclusive(**USER, session_id=session_id, lease_ttl=LONG):
            yield

    prefix = f"{uuid4()}/"
    await anext(first := events("first"))
    await anext(second := events("second"))
    await first.aclose()
    await anext(second, None)
    await RaftdArtifactService(client, prefix=prefix).save_artifact(**CHAT, filename="a", artifact={"text": "a"})
