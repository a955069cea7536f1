"""A graph passes a pause only for the decision on that pause. These tests need only the package `langgraph`."""

import asyncio
import re
from contextlib import asynccontextmanager, suppress
from functools import wraps
from uuid import uuid4

import pytest
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.types import Command, interrupt
from raftd import AsyncClient, LeaseLost, NotFound, RaftdError
from raftd.langgraph import RaftdSaver, stream_reply, thread_replies
from raftd.langgraph._internals import NO_TASK
from replies import LONG, shown

BEFORE, AFTER = {"interrupt_before": ["pay"]}, {"interrupt_after": ["plan"]}
PLACES = ["root", "node", "memory", "called"]


class InTask(RaftdSaver):
    async def aget_tuple(self, config):
        return await asyncio.create_task(super().aget_tuple(config))


class Stripping(RaftdSaver):
    async def aget_tuple(self, config):
        names = config["configurable"].keys() & {"thread_id", "checkpoint_ns", "checkpoint_id"}
        return await super().aget_tuple({"configurable": {name: config["configurable"][name] for name in names}})


class Opaque(InTask, Stripping):
    """Leaves no trace of the graph that reads."""


def chain(**nodes):
    return StateGraph(MessagesState).add_sequence(list(nodes.items())).add_edge(START, next(iter(nodes)))


class Shop:
    """Its graph pays the amount in the last message."""

    def __init__(self, client, place, breakpoints, saver):
        self.client, self.config = client, {"configurable": {"thread_id": uuid4()}}
        self.replies = thread_replies(client, self.config["configurable"]["thread_id"])
        self.paid, self.questions, self.answers, self.failures = [], [], [], []
        builder = chain(plan=lambda _: None, pay=self.pay)
        inner = builder.compile(place == "memory" or None, **({} if place == "called" else breakpoints))

        async def call(state):
            self.fail_once("call")
            return await inner.ainvoke(state, **breakpoints)

        outer = chain(inner=inner if place == "node" else call)
        self.graph = builder.compile(saver, **breakpoints) if place == "root" else outer.compile(saver)

    def fail_once(self, place):
        if place in self.failures:
            self.failures.remove(place)
            raise LeaseLost("the worker has died")

    async def pay(self, state):
        self.answers = [(interrupt(each), self.fail_once(each))[0] for each in self.questions]
        self.fail_once("pay")
        self.paid.append(state["messages"][-1].content)

    async def job(self, id, input=None, dies_at=None, **options):
        """Returns the id for the decision, if the reply ends with a pause."""
        self.failures = [dies_at]
        with suppress(LeaseLost):
            async with self.replies.reply(id, lease_ttl=LONG) as reply:
                await stream_reply(reply, self.graph, input, self.config, **options)
                self.fail_once("end")
            return next((each["id"] or f"after-{id}" for each in (await shown(reply))[0]), None)

    async def ask(self, amount, **options):
        await self.replies.reply(amount).start(append=[amount])
        return await self.job(amount, **options)

    async def click(self, id, answer=None, **options):
        reply = await self.replies.resume(id)
        return await self.job(reply.id, answer and Command(resume={id: answer}), **options)

    async def expire(self, id):
        await self.client.session(self.replies.reply(id).name).delete()


@asynccontextmanager
async def shop_at(node, place, breakpoints, approved, saver=RaftdSaver):
    async with AsyncClient(node.url, timeout=50) as client, asyncio.timeout(LONG):
        shop = Shop(client, place, breakpoints, saver(client))
        try:
            yield shop
        finally:
            assert shop.paid == approved[: len(shop.paid)]
        assert shop.paid == approved


def in_loop(test):
    return wraps(test)(lambda **fixtures: asyncio.run(test(**fixtures)))


@pytest.mark.parametrize("saver", [RaftdSaver, InTask, Stripping, Opaque])
@pytest.mark.parametrize(("breakpoints", "durability"), [(BEFORE, "sync"), (AFTER, "sync"), (AFTER, "exit")])
@pytest.mark.parametrize("place", PLACES)
@in_loop
async def test_a_rerun_passes_no_breakpoint(node, place, breakpoints, durability, saver):
    async with shop_at(node, place, breakpoints, [], saver) as shop:
        await shop.ask("5", dies_at="end", durability=durability)
        if saver is Opaque and place in ("memory", "called"):
            with pytest.raises(RaftdError, match="wrapper of the saver"):
                await shop.job("5")
        else:
            assert await shop.job("5") == "after-5"


@pytest.mark.ci
@in_loop
async def test_a_rerun_keeps_the_breakpoint_of_an_option_or_a_binding(node):
    async with shop_at(node, "root", {}, [], lambda _: InMemorySaver()) as shop:
        shop.config["configurable"]["thread_id"] = "t"
        await shop.ask("5", dies_at="end", **BEFORE)
        assert await shop.job("5", **BEFORE) == "after-5"
    async with shop_at(node, "root", {}, []) as shop:
        shop.graph = shop.graph.bind(**BEFORE)
        await shop.ask("5", dies_at="end")
        assert await shop.job("5") == "after-5"


@pytest.mark.parametrize("saver", [RaftdSaver, Stripping])
@in_loop
async def test_a_rerun_does_not_resume_the_withdrawn_run_of_a_subgraph(node, saver):
    async with shop_at(node, "memory", BEFORE, ["7"], saver) as shop:
        await shop.ask("5")
        await shop.ask("7", dies_at="call")
        await shop.click(await shop.job("7"))


@pytest.mark.parametrize(("place", "dies_at"), [*((each, "end") for each in PLACES), ("memory", "call")])
@in_loop
async def test_a_rerun_without_the_call_stack_is_right_or_names_the_versions(node, place, dies_at, monkeypatch):
    monkeypatch.setattr("raftd.langgraph._internals.call_stack", list)
    async with shop_at(node, place, BEFORE, []) as shop:
        await shop.ask("5")
        await shop.ask("7", dies_at=dies_at)
        if place in ("root", "node"):
            assert await shop.job("7") == "after-7"
        else:
            with pytest.raises(RaftdError, match=r"langgraph \d.* tested with"):
                await shop.job("7")


@pytest.mark.parametrize("layout", ["auto", "keys"])
@pytest.mark.parametrize("place", PLACES)
@pytest.mark.ci
@in_loop
async def test_a_click_passes_only_its_breakpoint(node, place, layout):
    async with shop_at(node, place, BEFORE, ["5000", "7"], lambda client: RaftdSaver(client, layout=layout)) as shop:
        old, new = await shop.ask("5"), await shop.ask("5000")
        assert await shop.click(old) and await shop.click(uuid4().hex, "yes") and not shop.paid
        await shop.expire("5000")
        await shop.click(new, dies_at="pay")
        await shop.replies.reply(new).stop()
        await shop.click(new)
        await shop.ask("7")
        await shop.expire(new)
        repeated = await shop.click(new)
        assert shop.paid == ["5000"]
        await shop.click(repeated)


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.ci
@in_loop
async def test_a_repeated_click_does_not_pass_the_next_breakpoint(node, place):
    async with shop_at(node, place, {"interrupt_before": ["plan", "pay"]}, ["5"]) as shop:
        await shop.click(first := await shop.ask("5"), dies_at="end")
        await shop.replies.reply(first).stop()
        second = await shop.click(first)
        assert not shop.paid
        await shop.click(second)


@in_loop
async def test_the_application_may_edit_the_state_or_start_the_reply_itself(node):
    async with shop_at(node, "root", BEFORE, ["4", "7"]) as shop:
        paused = await shop.ask("5")
        await shop.graph.aupdate_state(shop.config, {"messages": ["4"]}, "plan")
        await shop.click(paused)
        await shop.ask("7")
        await shop.replies.reply("after-lunch").start()
        await shop.job("after-lunch")


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.ci
@in_loop
async def test_each_question_of_a_node_gets_its_own_answer(node, place):
    async with shop_at(node, place, {}, ["5"]) as shop:
        shop.questions = ["Sure?"] * 3
        id = await shop.ask("5")
        for answer in "abc":
            await shop.click(id, answer, dies_at="end")
            following = await shop.click(id, answer)
            assert await shop.replies.resume(id) is None
            await shop.expire(id)
            assert await shop.click(id, "late") == following
            id = following
        assert shop.answers == list("abc")


@in_loop
async def test_a_rerun_does_not_reuse_an_answer_without_an_id(node):
    async with shop_at(node, "root", {}, []) as shop:
        shop.questions = ["First?", "Second?"]
        await shop.ask("5")
        await shop.graph.aupdate_state(shop.config, {"messages": ["4"]}, "plan")
        await shop.replies.reply("r").start()
        await shop.job("r", Command(resume=True), dies_at="First?")
        assert await shop.job("r", Command(resume=True))


@pytest.mark.ci
@in_loop
async def test_an_answer_does_not_restart_a_deleted_thread(node):
    async with shop_at(node, "root", {}, [], InTask) as shop:
        with pytest.raises(NotFound, match="checkpoint to resume"):
            await shop.click(uuid4().hex, "yes")


@in_loop
async def test_an_unknown_format_of_interrupt_ids_names_the_versions(node, monkeypatch):
    monkeypatch.setattr("raftd.langgraph._replies.commands.INTERRUPT_ID", re.compile("another format"))
    async with shop_at(node, "root", {}, []) as shop:
        shop.questions = ["Sure?"]
        with pytest.raises(RaftdError, match=r"langgraph \d.* tested with"):
            await shop.click(await shop.ask("5"), "yes")


def test_a_command_is_stored_under_the_known_task_id():
    graph = chain(ask=lambda _: [interrupt("First?"), interrupt("Second?")]).compile(saver := InMemorySaver())
    config = {"configurable": {"thread_id": "t"}}
    graph.invoke({"messages": []}, config)
    graph.invoke(Command(resume="yes"), config)
    assert [task for task, _, value in saver.get_tuple(config).pending_writes if value == "yes"] == [NO_TASK]
