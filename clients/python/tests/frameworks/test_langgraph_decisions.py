"""A graph passes a pause only for the decision on that pause. These tests need only the package `langgraph`."""

import asyncio
import re
from contextlib import asynccontextmanager, suppress
from uuid import uuid4

import pytest
from langgraph.checkpoint.base import BaseCheckpointSaver
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.types import Command, interrupt
from raftd import AsyncClient, LeaseLost, NotFound, RaftdError
from raftd.langgraph import RaftdSaver, stream_reply, thread_replies
from raftd.langgraph._common.internals import NO_TASK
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


class Unlisted(RaftdSaver):
    alist = BaseCheckpointSaver.alist


class PlainIterator:
    def __init__(self, items):
        self._items = items

    def __aiter__(self):
        return self

    def __anext__(self):
        return anext(self._items)


class WithoutGenerator(RaftdSaver):
    def alist(self, *arguments, **options):
        return PlainIterator(super().alist(*arguments, **options))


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

        async def hide(state):
            return await hidden[0](state)

        hidden = [call]
        outer = chain(inner={"node": inner, "hidden": hide}.get(place, call))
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

    async def resume(self, id):
        """Only the job stops a withdrawn click once the thread's record of it has expired."""
        await self.expire("@approvals")
        return await self.replies.resume(id)

    async def click(self, id, answer=None, **options):
        reply = await self.resume(id)
        return await self.job(reply.id, answer and Command(resume={id: answer}), **options)

    async def expire(self, id):
        await self.client.session(self.replies.reply(id).name).delete()

    async def prune(self):
        await self.graph.checkpointer.aprune([self.config["configurable"]["thread_id"]])


@asynccontextmanager
async def shop_at(node, place, breakpoints, approved, saver=RaftdSaver):
    async with AsyncClient(node.url, timeout=50) as client, asyncio.timeout(LONG):
        shop = Shop(client, place, breakpoints, saver(client))
        try:
            yield shop
        finally:
            assert shop.paid == approved[: len(shop.paid)]
        assert shop.paid == approved


@pytest.mark.parametrize("saver", [RaftdSaver, InTask, Stripping, Opaque, Unlisted])
@pytest.mark.parametrize(("breakpoints", "durability"), [(BEFORE, "sync"), (AFTER, "sync"), (AFTER, "exit")])
@pytest.mark.parametrize("place", PLACES)
async def test_a_rerun_passes_no_breakpoint(node, place, breakpoints, durability, saver):
    async with shop_at(node, place, breakpoints, [], saver) as shop:
        await shop.ask("5", dies_at="end", durability=durability)
        if saver is Opaque and place in ("memory", "called"):
            with pytest.raises(RaftdError, match="wrapper of the saver"):
                await shop.job("5")
        else:
            assert await shop.job("5") == "after-5"


@pytest.mark.ci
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
async def test_a_rerun_does_not_resume_the_withdrawn_run_of_a_subgraph(node, saver):
    async with shop_at(node, "memory", BEFORE, ["7"], saver) as shop:
        await shop.ask("5")
        await shop.ask("7", dies_at="call")
        await shop.click(await shop.job("7"))


@pytest.mark.parametrize(("place", "dies_at"), [*((each, "end") for each in PLACES), ("memory", "call")])
async def test_a_rerun_without_the_call_stack_is_right_or_names_the_versions(node, place, dies_at, monkeypatch):
    monkeypatch.setattr("raftd.langgraph._common.internals.call_stack", list)
    async with shop_at(node, place, BEFORE, []) as shop:
        await shop.ask("5")
        await shop.ask("7", dies_at=dies_at)
        if place in ("root", "node"):
            assert await shop.job("7") == "after-7"
        else:
            with pytest.raises(RaftdError, match=r"langgraph \d.* tested with"):
                await shop.job("7")


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.ci
async def test_a_click_passes_only_its_breakpoint(node, place):
    async with shop_at(node, place, BEFORE, ["5000", "7"]) as shop:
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
async def test_a_repeated_click_does_not_pass_the_next_breakpoint(node, place):
    async with shop_at(node, place, {"interrupt_before": ["plan", "pay"]}, ["5"]) as shop:
        await shop.click(first := await shop.ask("5"), dies_at="end")
        await shop.replies.reply(first).stop()
        second = await shop.click(first)
        assert not shop.paid
        await shop.click(second)


@pytest.mark.parametrize("place", [*PLACES, "hidden"])
async def test_a_saver_without_alist_passes_only_the_decided_breakpoint(node, place):
    async with shop_at(node, place, {"interrupt_before": ["plan", "pay"]}, ["7"], Unlisted) as shop:
        old, first = await shop.ask("5"), await shop.ask("7")
        await shop.click(old)
        await shop.click(first, dies_at="end")
        second = await shop.click(first)
        assert not shop.paid
        await shop.click(second)


async def test_alist_may_return_any_iterator(node):
    async with shop_at(node, "root", {}, ["7"], WithoutGenerator) as shop:
        await shop.ask("5", dies_at="pay")
        await shop.ask("7")


@pytest.mark.parametrize("input", [None, Command(resume={})])
@pytest.mark.parametrize("place", ["root", "called"])
@pytest.mark.ci
async def test_a_decision_with_a_label_passes_one_breakpoint(node, place, input):
    async with shop_at(node, place, {"interrupt_before": ["plan", "pay"]}, ["5"]) as shop:
        await shop.ask("5")
        for name in "after-review", "after-review-2":
            assert not shop.paid
            await shop.replies.resume(name)
            await shop.job(name, input, dies_at="end")
            await shop.job(name, input)


@pytest.mark.parametrize(
    ("old", "new", "is_deleted"), [("five", "seven", False), ("reply-5", "reply-7", True), ("abc-5", "7", True)]
)
@pytest.mark.ci
async def test_the_id_of_an_expired_reply_is_no_label(node, old, new, is_deleted):
    async with shop_at(node, "root", BEFORE, []) as shop:
        click = await shop.ask(old)
        await shop.expire(old)
        if is_deleted:
            await shop.graph.checkpointer.adelete_thread(str(shop.config["configurable"]["thread_id"]))
        await shop.ask(new)
        await shop.click(click)
        await shop.job((await shop.replies.resume(uuid4().hex)).id, Command(resume={}))


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.ci
async def test_answers_may_be_named_after_the_paused_reply(node, place, random):
    async with shop_at(node, place, {}, ["5"]) as shop:
        shop.questions = ["Sure?"] * 3
        id = await shop.ask(paused := "5")
        for answer in "abc":
            if random.random() < 0.5:
                await shop.expire(paused)
            command = Command(resume=random.choice([answer, {id: answer}]))
            paused = (await shop.replies.resume(f"after-{paused}")).id
            await shop.job(paused, command, dies_at="end")
            id = await shop.job(paused, command)
        assert shop.answers == list("abc")


async def test_an_answer_counts_if_its_id_or_its_name_is_current(node):
    async with shop_at(node, "root", {}, ["7"]) as shop:
        shop.questions = ["Sure?"] * 2
        await shop.ask("5")
        id = await shop.ask("7")
        for name, value in ("after-5", "late"), ("after-0", {id: "a"}), ("after-after-0", "b"):
            await shop.job((await shop.resume(name)).id, Command(resume=value))
        assert shop.answers == ["a", "b"]


@pytest.mark.parametrize(
    ("show_result", "own", "texts"), [("if_empty", "", ["Hi"]), ("if_empty", "Own", ["Own"]), ("never", "", [])]
)
@pytest.mark.ci
async def test_a_stored_answer_precedes_the_interrupt(node, show_result, own, texts):
    update = {"messages": [("assistant", "Note"), ("assistant", "Hi")]}
    async with shop_at(node, "root", {}, []) as shop:
        shop.graph = chain(answer=lambda _: update, wait=lambda _: interrupt("Next?")).compile(shop.graph.checkpointer)
        await shop.ask("5", dies_at="end")
        async with shop.replies.reply("5", lease_ttl=LONG) as reply:
            await stream_reply(reply, shop.graph, None, shop.config, show_result=show_result)
            if own:
                await reply.write(own)
        *parts, pause = (await shown(reply))[0]
        assert (parts, pause["type"]) == (texts, "interrupt")


@pytest.mark.ci
async def test_the_interrupt_does_not_wait_for_the_end_of_the_job(node):
    nodes = {"answer": lambda _: {"messages": [("assistant", "Hi")]}, "wait": lambda _: interrupt("Next?")}
    async with shop_at(node, "root", {}, []) as shop:
        await shop.replies.reply("r").start(append=["5"])
        with pytest.raises(ConnectionError):
            async with shop.replies.reply("r", lease_ttl=LONG) as reply:
                await stream_reply(reply, chain(**nodes).compile(shop.graph.checkpointer), None, shop.config)
                await anext(each async for each in reply.events(duration=LONG) if '"interrupt"' in each)
                raise ConnectionError
        assert [each["type"] for each in (await shown(reply))[0]] == ["interrupt"]


async def test_a_regeneration_withdraws_a_click(node, monkeypatch):
    monkeypatch.setattr("raftd._adapters.replies.ENDING_SECONDS", 0.01)
    async with shop_at(node, "root", {}, ["5", "5"]) as shop:
        await shop.ask("5")
        [question] = [each async for each in shop.graph.aget_state_history(shop.config, filter={"source": "input"})]
        await shop.replies.reply("again").start()
        async with shop.replies.reply("again", lease_ttl=LONG) as reply:
            await stream_reply(reply, shop.graph, None, question.config)
            assert await shop.replies.resume("after-5") is None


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


async def test_a_rerun_does_not_reuse_an_answer_without_an_id(node):
    async with shop_at(node, "root", {}, []) as shop:
        shop.questions = ["First?", "Second?"]
        await shop.ask("5")
        await shop.graph.aupdate_state(shop.config, {"messages": ["4"]}, "plan")
        await shop.replies.reply("r").start()
        await shop.job("r", Command(resume=True), dies_at="First?")
        assert await shop.job("r", Command(resume=True))


@pytest.mark.ci
async def test_an_answer_does_not_restart_a_deleted_thread(node):
    async with shop_at(node, "root", {}, [], InTask) as shop:
        with pytest.raises(NotFound, match="checkpoint to resume"):
            await shop.click(uuid4().hex, "yes")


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
