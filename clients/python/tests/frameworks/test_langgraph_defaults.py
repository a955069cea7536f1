"""What a LangGraph reply keeps private, and tells the model, with default arguments."""

import asyncio
from dataclasses import dataclass
from itertools import count

import pytest
from langchain.agents import create_agent
from langchain.agents.middleware import HumanInTheLoopMiddleware, wrap_model_call
from langchain_core.messages import AIMessage
from langchain_core.tools import StructuredTool
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import ToolNode
from langgraph.types import Command, interrupt
from raftd import AsyncClient, LeaseLost
from raftd._replies.layout import INTERRUPTED, WITHDRAWN
from raftd.langgraph import stream_reply
from replies import LONG, shown, status_of

from .test_langgraph_decisions import chain
from .test_langgraph_shapes import Plain, Thread, says

pytestmark = pytest.mark.ci


class Recording:
    """Has all that readers could have got, also before a reset."""

    def __init__(self, reply, pieces):
        self.reply, self.pieces = reply, pieces

    def __getattr__(self, name):
        return getattr(self.reply, name)

    async def write(self, data):
        self.pieces.append(data)
        await self.reply.write(data)


class DefaultThread(Thread):
    def __init__(self, client):
        super().__init__(client)
        self.pieces = []

    async def job(self, id, input, **options):
        async with self.replies.reply(id, lease_ttl=LONG) as reply:
            await stream_reply(Recording(reply, self.pieces), self.graph, input, self.config, **options)


def calling(*names):
    """A model that calls these tools, and then only talks."""
    calls = [{"name": name, "args": {}, "id": f"call-{name}"} for name in names]
    model = says(AIMessage("", tool_calls=calls), "Done", "Done").model_copy(update={"disable_streaming": True})
    object.__setattr__(model, "bind_tools", lambda *_, **__: model)
    return model


def tool_of(name, function, **options):
    kind = "coroutine" if asyncio.iscoroutinefunction(function) else "func"
    return StructuredTool(name=name, args_schema={"type": "object", "properties": {}}, **{kind: function}, **options)


def classifiers():
    async def in_a_field(_):
        return {"answer": await says("secret verdict").ainvoke("")}

    def blocking(_):
        says("secret verdict").invoke("")

    async def by_an_agent(state):
        await create_agent(says("secret verdict"), name="classify").ainvoke(state)

    @wrap_model_call
    async def censor(request, handler):
        await handler(request)
        return AIMessage("")

    class Unshared(MessagesState):
        answer: str

    @dataclass
    class Verdict:
        answer: str = ""

    async def speak(_):
        return {"messages": [await says("secret verdict").ainvoke("")]}

    subgraph = StateGraph(Unshared, output_schema=Verdict).add_node(speak).add_edge(START, "speak").compile()
    return [in_a_field, blocking, by_an_agent, create_agent(says("secret verdict"), middleware=[censor]), subgraph]


@pytest.mark.parametrize("kind", range(5))
async def test_text_that_is_not_stored_never_reaches_readers(node, kind):
    async with AsyncClient(node.url, timeout=50) as client, asyncio.timeout(LONG):
        thread = DefaultThread(client)
        nodes = [("classify", classifiers()[kind]), ("answer", create_agent(says("Good morning")))]
        thread.graph = StateGraph(Plain).add_sequence(nodes).add_edge(START, "classify").compile(thread.saver)
        assert await thread.ask("Go") == "Good morning"
        assert thread.pieces == ["Good", " ", "morning"]


async def test_a_note_stays_private_when_a_subgraph_returns_it(node):
    async with AsyncClient(node.url, timeout=50) as client, asyncio.timeout(LONG):
        thread = DefaultThread(client)
        nodes = {"note": lambda _: {"messages": [("assistant", "secret")]}, "answer": create_agent(says("Hello"))}
        thread.graph = chain(**nodes).compile(thread.saver)
        assert await thread.ask("Go") == "Hello" and thread.pieces == ["Hello"]


@dataclass
class Ticket:
    note: str


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize("result", ["a note", {"note": 1}, Ticket("note"), ["note"]])
async def test_only_a_string_is_shown_as_a_direct_result(node, result, is_async):
    async def get():
        return result

    async with AsyncClient(node.url, timeout=50) as client, asyncio.timeout(LONG):
        for options in {}, {"show_result": "if_empty"}:
            thread = DefaultThread(client)
            direct = tool_of("get", get if is_async else lambda: result, return_direct=True)
            thread.graph = create_agent(calling("get"), [direct], checkpointer=thread.saver)
            await (reply := thread.replies.reply("r", lease_ttl=LONG)).start(append=["Go"])
            with pytest.raises(LeaseLost):
                async with reply:
                    await stream_reply(reply, thread.graph, None, thread.config, **options)
                    raise LeaseLost("the worker has died")
            await thread.job("r", None, **options)
            assert ("note" in (await reply.read()).text) == (isinstance(result, str) or bool(options))


@pytest.mark.parametrize("is_approved", [False, True])
@pytest.mark.parametrize("is_nested", [False, True])
@pytest.mark.parametrize("gate", ["middleware", "interrupt", "breakpoint"])
async def test_a_question_withdraws_an_approval(node, gate, is_nested, is_approved):
    async def pay():
        if gate == "interrupt":
            interrupt("Pay?")
        await thread.stall_once()

    async with AsyncClient(node.url, timeout=50) as client, asyncio.timeout(LONG):
        thread, tools = DefaultThread(client), [tool_of("pay", pay), tool_of("tip", pay)]
        options = {
            "middleware": {"middleware": [HumanInTheLoopMiddleware({"pay": True})]},
            "breakpoint": {"interrupt_before": ["tools"]},
        }
        agent = create_agent(calling("pay", "tip"), tools, **options.get(gate, {}))
        thread.graph = (chain(agent=agent).compile() if is_nested else agent).copy({"checkpointer": thread.saver})
        await thread.ask("Pay")
        pause = (await shown(thread.reply))[0][-1]["id"]
        name = pause or f"after-{thread.reply.id}"
        if is_approved:
            reply = await thread.replies.resume(name)
            answer = pause and Command(resume={pause: {"decisions": [{"type": "approve"}]}})
            job = asyncio.create_task(thread.job(reply.id, answer))
            await thread.has_stalled.wait()
            assert await reply.stop() and await status_of(job) == "stopped"
        await thread.ask("Thanks")
        results = {each.content for each in (await thread.state()).values["messages"] if each.type == "tool"}
        assert (INTERRUPTED in results and WITHDRAWN not in results) if is_approved else results == {WITHDRAWN}
        assert await thread.replies.resume(name) is None


async def test_a_call_beside_an_interrupt_in_one_task_may_have_run(node):
    turns = count()

    async def model(_):
        return {"messages": [await calling("free", "asks").ainvoke("") if next(turns) == 0 else AIMessage("Done")]}

    async with AsyncClient(node.url, timeout=50) as client, asyncio.timeout(LONG):
        thread, tools = DefaultThread(client), [tool_of("free", lambda: "ran"), tool_of("asks", lambda: interrupt(1))]
        thread.graph = chain(model=model, tools=ToolNode(tools)).compile(thread.saver)
        await thread.ask("Go")
        await thread.ask("Thanks")
        assert {each.content for each in (await thread.state()).values["messages"] if each.type == "tool"} == {
            INTERRUPTED
        }


async def test_a_decision_in_a_reply_from_start_is_carried_out(node):
    async def pay(state):
        if state["messages"][-1].text == "Pay" and interrupt("Pay?"):
            await thread.replies.reply("thanks").start(append=["Thanks"])
            return {"messages": [AIMessage("Paid")]}

    async with AsyncClient(node.url, timeout=50) as client, asyncio.timeout(LONG):
        thread = DefaultThread(client)
        thread.compile(pay)
        await thread.ask("Pay")
        assert await thread.ask(input=Command(resume=True)) == "Paid"
        await thread.job("thanks", None)
        assert [each.text for each in (await thread.state()).values["messages"]] == ["Pay", "Paid", "Thanks"]


async def test_a_stopped_run_writes_no_checkpoint(node):
    async def answer(_):
        await client._transport.run(thread.reply._log._fence([], ends_writer=True))
        return {"messages": [AIMessage("Late")]}

    async with AsyncClient(node.url, timeout=50) as client, asyncio.timeout(LONG):
        thread = DefaultThread(client)
        thread.compile(answer)
        with pytest.raises(LeaseLost):
            await thread.ask("Hi")
        assert len((await thread.state()).values["messages"]) == 1
