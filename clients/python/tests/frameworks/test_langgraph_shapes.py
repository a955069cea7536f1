"""The manual's LangGraph job, and shapes of graphs and inputs that generated_graphs.py does not draw."""

import asyncio
import re
import shlex
from operator import add
from typing import Annotated, TypedDict
from uuid import uuid4

import pytest
from guide import REPOSITORY, framework_example, queue_rules, working
from langchain.agents import create_agent
from langchain_core.language_models import GenericFakeChatModel
from langchain_core.messages import AIMessage, AIMessageChunk, RemoveMessage, ToolMessage
from langchain_core.tools import tool
from langgraph.func import entrypoint, task
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.graph.message import push_message
from langgraph.types import Command, RetryPolicy, interrupt
from raftd import AsyncClient, LeaseLost
from raftd._leases.requests import release
from raftd.langgraph import RaftdSaver, stream_reply, thread_replies
from replies import LONG, crash, shown, status_of, until_text

pytestmark = pytest.mark.ci


def says(*texts):
    return GenericFakeChatModel(messages=iter(texts))


class Thread:
    def __init__(self, client):
        self.client, self.name, self.saver = client, uuid4().hex, RaftdSaver(client)
        self.config = {"configurable": {"thread_id": self.name}}
        self.replies = thread_replies(client, self.name)
        self.has_stalled = asyncio.Event()

    def compile(self, *nodes, state=MessagesState):
        self.graph = StateGraph(state).add_sequence(nodes).add_edge(START, nodes[0].__name__).compile(self.saver)

    async def stall_once(self, _=None):
        if not self.has_stalled.is_set():
            self.has_stalled.set()
            await asyncio.Event().wait()

    async def until_noted(self, _):
        log = self.client.session((await self.replies.current_reply()).name)
        while "said" not in (await log.info()).state["notes"]:
            await asyncio.sleep(0.01)

    async def job(self, id, input, **options):
        lock = self.client.lease(self.name, ttl=LONG)
        async with self.replies.reply(id, lease_ttl=LONG) as reply, lock as self.lease:
            await stream_reply(reply, self.graph, input, self.config, lease=self.lease, **options)

    async def ask(self, question=None, input=None, crashes=False, **options):
        await (reply := self.replies.reply(uuid4().hex)).start(append=[question] if question else [])
        self.reply = reply
        if crashes:
            job = asyncio.create_task(self.job(reply.id, input, **options))
            await self.has_stalled.wait()
            await crash(job)
        await self.job(reply.id, input, **options)
        return (await reply.read()).text

    async def state(self):
        return await self.graph.aget_state(self.config)


class Titled(MessagesState):
    title: str


class Plain(TypedDict, total=False):
    messages: Annotated[list[object], add]
    answer: str


async def check_plain_dicts_and_a_blocking_node(thread):
    def answer(state):
        return {"messages": [{"role": "assistant", "content": says(state["messages"][-1]["content"]).invoke("").text}]}

    thread.compile(answer, thread.stall_once, state=Plain)
    assert [await thread.ask("an echo", crashes=True), await thread.ask("an echo")] == ["an echo"] * 2


async def check_a_repeated_call_id(thread):
    def calls(text):
        return AIMessage(text, tool_calls=[{"name": "f", "args": {}, "id": "call_0"}])

    def f(value: int) -> None:
        """The calls lack its argument."""

    model = says(calls("One"), calls("Two"), "Done").model_copy(update={"disable_streaming": True})
    object.__setattr__(model, "bind_tools", lambda *_, **__: model)
    thread.graph = create_agent(model, [f], checkpointer=thread.saver)
    await (reply := thread.replies.reply("r")).start(append=["Go"])
    await thread.job("r", None)
    pair = [
        {"type": "tool_call", "name": "f", "call_id": "call_0"},
        {"type": "tool_result", "call_id": "call_0", "is_error": True},
    ]
    assert (await shown(reply))[0] == ["One", *pair, "\n\nTwo", *pair, "\n\nDone"]


async def check_a_stopped_text_is_discarded_with_its_question(thread):
    async def write(_):
        message = await says("Half").ainvoke("")
        await thread.stall_once()
        return {"messages": [message]}

    thread.compile(write, state=Titled)
    for id, expected in ("removed", ["Again", "Half"]), ("kept", ["Again", "Half", "Go", "Half", "Again", "Half"]):
        thread.has_stalled.clear()
        await (reply := thread.replies.reply(id)).start(append=["Go"], keep_partial=True)
        job = asyncio.create_task(thread.job(id, None, only_stored=False))
        await thread.has_stalled.wait()
        await until_text(reply, "Half")
        await reply.stop()
        await status_of(job)
        removal = RemoveMessage((await thread.state()).values["messages"][-1].id)
        await thread.graph.aupdate_state(thread.config, {"title": "T"} if id == "kept" else {"messages": [removal]})
        await thread.ask("Again")
        assert [each.text for each in (await thread.state()).values["messages"]] == expected


async def check_text_outside_the_messages_stays(thread):
    async def write(_):
        return update((await says("A poem").ainvoke("")).text)

    thread.compile(write, state=Plain)
    for update, expected, stored in [  # noqa: B007
        (lambda text: {}, "A poem", ""),
        (lambda text: {"answer": text.upper()}, "A poem", ""),
        (lambda text: {"answer": text, "messages": [AIMessage("Done")]}, "A poem\n\nDone", "Done"),
        (lambda text: {"messages": [AIMessage(text.upper())]}, "A poem\n\nA POEM", "A POEM"),
        (lambda text: {"messages": [AIMessage(f"{text}!")]}, "A poem!", "A poem!"),
        (lambda text: {"messages": [("assistant", f"{text}?")]}, "A poem", "A poem?"),
    ]:
        assert await thread.ask("Write", only_stored=False) == expected
        assert await thread.ask("Write") == stored
    assert await thread.ask("Write", show_result="always") == "A poem?"


async def check_notes_and_examples_stay_private(thread):
    call = {"id": "1", "type": "function", "function": {"name": "f", "arguments": "{}"}}
    example = [
        {"role": "assistant", "content": "Example", "tool_calls": [call]},
        {"role": "tool", "content": "", "tool_call_id": "1"},
    ]

    def prepare(_):
        return Command(update={"messages": [*example, ("assistant", "Note")]})

    async def streamed(_):
        return {"messages": [await says("Answer").ainvoke("")]}

    def fixed(_):
        return {"messages": [("assistant", "Answer")]}

    for answer, never in (streamed, "Answer"), (fixed, ""):
        thread.compile(prepare, answer, thread.stall_once)
        thread.has_stalled.clear()
        for crashes in True, False:
            await thread.ask("Go", crashes=crashes)
            assert (await shown(thread.reply))[0] == ["Answer"]
        assert await thread.ask("Go", show_result="never") == never
        assert await thread.ask("Go", show_result="always") == "Example\n\nNote\n\nAnswer"
    thread.compile(prepare, streamed)
    assert await thread.ask("Go", interrupt_before=["streamed"]) == ""


async def check_a_direct_result_appears_only_in_an_empty_reply(thread):
    @tool(return_direct=True)
    def price():
        """Returns it."""
        return "12"

    for text, expected in ("", "12"), ("Wait", "Wait"):
        model = says(AIMessage(text, tool_calls=[{"name": "price", "args": {}, "id": uuid4().hex}]))
        model.disable_streaming = True
        object.__setattr__(model, "bind_tools", lambda *_, model=model, **__: model)
        thread.graph = create_agent(model, [price], checkpointer=thread.saver)
        assert await thread.ask("Go") == expected


async def check_a_rerun_restores_another_field_beside_messages(thread):
    async def write(_):
        return {"answer": (await says("A poem").ainvoke("")).text, "messages": [AIMessage("Done")]}

    thread.compile(write, thread.until_noted, thread.stall_once, state=Plain)
    assert await thread.ask("Write", crashes=True, only_stored=False) == "A poem\n\nDone"


async def check_a_failed_node_loses_its_text_but_a_paused_one_does_not(thread):
    model = says("Bad draft", "Good draft")

    async def write(_):
        if (await model.ainvoke("")).text == "Bad draft":
            raise ConnectionError
        interrupt("Send it?")

    builder = StateGraph(MessagesState).add_node(write, retry_policy=RetryPolicy(initial_interval=0, jitter=False))
    thread.graph = builder.add_edge(START, "write").compile(thread.saver)
    assert await thread.ask("Write", only_stored=False) == "Good draft"


async def check_a_graph_without_messages(thread):
    class State(TypedDict):
        answer: str

    async def write(_):
        return {"answer": (await says("A poem").ainvoke("")).text}

    thread.compile(write, thread.until_noted, thread.stall_once, state=State)
    with pytest.raises(ValueError, match="has no `messages`"):
        await thread.ask("Write")
    assert await thread.ask(input={"answer": ""}, crashes=True) == "A poem"


async def check_the_functional_api(thread):
    paid = []

    @task
    async def pay(amount):
        interrupt(amount)
        await thread.stall_once()
        paid.append(amount)

    async def main(amounts):
        for amount in amounts:
            await pay(amount)
        return (await says("All paid").ainvoke("")).text

    thread.graph = entrypoint(thread.saver)(main)
    await thread.ask(input=[5, 5000])
    await thread.ask(input=Command(resume=True), crashes=True)
    assert paid == [5]
    pending = {each.id: True for each in (await thread.state()).interrupts}
    assert await thread.ask(input=Command(resume=pending)) == "All paid" and paid == [5, 5000]


async def check_a_command_applies_once(thread):
    async def review(_):
        interrupt("first")
        await thread.stall_once()
        interrupt("second")

    thread.compile(review, state=Plain)
    await thread.ask("Go")
    first = (await thread.state()).interrupts[0].id
    await thread.ask(input=Command(resume=True, update={"messages": ["note"]}), crashes=True)
    late = await thread.replies.resume(first)
    await thread.job(late.id, Command(resume={first: True}))
    assert "outdated" in (await late.read()).reason
    await thread.ask(input=Command(resume={first: True}))
    state = await thread.state()
    assert [each.value for each in state.interrupts] == ["second"] and state.values["messages"][1:] == ["note"]


async def check_a_question_withdraws_an_interrupt(thread):
    def review(state):
        text = state["messages"][-1].text
        return {"messages": [AIMessage("Paid" if text == "Pay" and interrupt("Pay?") else text)]}

    thread.compile(review)
    await thread.ask("Pay")
    await thread.replies.reply("superseded").start(append=["Do not"])
    assert await thread.ask(input=Command(resume=True)) == "Do not"


async def check_inner_agents_and_a_guardrail(thread):
    @tool
    async def clerk():
        """Asks another agent."""
        await create_agent(says("Inner text")).ainvoke({"messages": ["Hi"]})

    async def answer(_):
        await clerk.ainvoke({})
        return {"messages": [await says("Rude text").ainvoke("")]}

    def censor(state):
        return {"messages": [AIMessage("Polite text", id=state["messages"][-1].id)]}

    thread.compile(answer, censor)
    assert await thread.ask("Hi") == "Polite text"
    thread.compile(answer)
    assert await thread.ask("Hi", inner=True) == "Inner text\n\nRude text"


async def check_the_lease_fences_a_shared_saver(thread):
    async def answer(_):
        await thread.client._transport.call(release(thread.lease.name, thread.lease.token, LONG))
        return {"messages": [AIMessage("Late")]}

    thread.compile(answer)
    with pytest.raises(LeaseLost):
        await thread.ask("Hi")
    assert len((await thread.state()).values["messages"]) == 1


async def check_start_rejects_what_no_job_could_pass_on(thread):
    for question in 42, {"text": "Hi"}, ToolMessage("", tool_call_id="1"):
        with pytest.raises(ValueError, match="a question must be"):
            await thread.ask(question)
    assert await thread.replies.current_reply() is None


async def check_options_that_cannot_take_effect_are_rejected(thread):
    thread.compile(thread.stall_once)
    for options in {"stream_mode": "values"}, {"subgraphs": False}:
        with pytest.raises(ValueError, match="Omit stream_mode"):
            await thread.ask("Go", **options)


async def check_the_stored_text_of_a_private_model_stays_private(thread):
    async def plan(_):
        models = [says(text).with_config(tags=["nostream"]) for text in ("sell the company", "on")]
        long, short = [(await model.ainvoke("")).text for model in models]
        return {"messages": [("assistant", f"Plan: {long}"), ("assistant", short), ("assistant", "Done")]}

    thread.compile(plan)
    assert await thread.ask("Go") == "Done"


async def check_the_chunks_that_a_node_pushes_are_streamed(thread):
    async def search(_):
        for token in ["Search", "ing"]:
            push_message(AIMessageChunk(token, id="status"), state_key=None)

    async def answer(_):
        return {"messages": [await says("Found it").ainvoke("")]}

    thread.compile(search, answer)
    assert await thread.ask("Go", only_stored=False) == "Searching\n\nFound it"


@pytest.mark.parametrize("check", [value for name, value in globals().items() if name.startswith("check_")])
async def test_a_graph(node, check):
    async with AsyncClient(node.url, timeout=50) as client, asyncio.timeout(LONG):
        await check(Thread(client))


async def test_a_saver_with_its_own_token_needs_no_access_to_the_lease(closed):
    def connect(*kinds):
        token = closed.token("create", f"t{uuid4().hex}", *(f"--write={kind}/*" for kind in kinds)).strip()
        return AsyncClient(*closed.urls, token=token, authority=closed.authority, timeout=50)

    async with connect("sessions", "leases") as client, connect("sessions", "kv") as other:
        thread = Thread(client)
        thread.graph = create_agent(says("Hello"), checkpointer=RaftdSaver(other))
        assert await thread.ask("Hi") == "Hello"


async def test_the_manual_works_with_the_rules_that_it_lists(closed):
    section = (REPOSITORY / "docs/agents/frameworks.md").read_text().partition("## LangGraph")[2]
    rules = shlex.split(re.search("`(--write .*?)`", section)[1]) + [f"--write={rule}" for rule in queue_rules()]
    token = closed.token("create", "graphs", *rules).strip()
    example = framework_example("raftd.langgraph")

    def review(_):
        return {"messages": [AIMessage(interrupt("First?") + interrupt("Second?"))]}

    async with AsyncClient(*closed.urls, token=token, authority=closed.authority, timeout=50) as client:
        graph = example["build"](client, says("One", "Two", "Edited", "Regenerated"), [])
        config = {"configurable": {"thread_id": "t"}}

        async def ask(id, *questions, **options):
            await example["ask"](client, "t", id, *questions, **options)
            return (await shown(thread_replies(client, "t").reply(id)))[0]

        async with working(example["work"](client, graph)):
            for id in "12":
                await ask(id, f"Question {id}")
            for answer, question in ("Edited", ["Another"]), ("Regenerated", []):
                inputs = [each async for each in graph.aget_state_history(config, filter={"source": "input"})]
                checkpoint = inputs[0].config["configurable"]["checkpoint_id"]
                assert await ask(answer, *question, checkpoint_id=checkpoint) == [answer]
                history = (await graph.aget_state(config)).values["messages"]
                assert [each.text for each in history] == ["Question 1", "One", "Another", answer]
        thread = Thread(client)
        thread.compile(review)
        async with working(example["work"](client, thread.graph)):
            await example["ask"](client, thread.name, "1", "Pay")
            reply = thread.replies.reply("1")
            for value in "ab":
                click = (client, thread.name, (await shown(reply))[0][-1]["id"], value)
                reply = await example["on_click"](*click)
                await shown(reply)
                assert await example["on_click"](*click) is None
        assert (await reply.read()).text == "ab"
