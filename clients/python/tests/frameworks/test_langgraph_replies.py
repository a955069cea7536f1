"""LangGraph's runs in replies."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AbstractAsyncContextManager
from itertools import pairwise
from typing import Any
from uuid import uuid4

import pytest
from framework_replies import CHECKS, INSTRUCTIONS, QUESTION, Framework
from generated_retries import check_retries
from langchain_core.language_models import BaseChatModel
from langchain_core.messages import AIMessageChunk, BaseMessage, HumanMessage, SystemMessage
from langchain_core.outputs import ChatGenerationChunk
from langchain_core.runnables import RunnableConfig
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import ToolNode, tools_condition
from langgraph.types import Command, interrupt
from raftd import AsyncClient, AsyncReply, Lease
from raftd.langgraph import RaftdSaver, stream_reply, thread_replies
from replies import LONG, crash, shown
from testbed.node import Node


class Model(BaseChatModel):
    reach: Callable[[str], Awaitable[None]]

    @property
    def _llm_type(self) -> str:
        return "scripted"

    def _generate(self, *_: Any, **__: Any) -> Any:
        raise NotImplementedError

    async def _astream(self, messages: list[BaseMessage], *_: Any, **__: Any) -> AsyncIterator[ChatGenerationChunk]:
        for message, following in pairwise(messages):
            assert bool(getattr(message, "tool_calls", None)) == (following.type == "tool")
        if messages[-1].type == "tool":
            await self.reach("before the answer")
            yield ChatGenerationChunk(message=AIMessageChunk(content="Sent."))
            return
        await self.reach("before the text")
        for text in ["Check", "ing. "]:
            yield ChatGenerationChunk(message=AIMessageChunk(content=text))
        await self.reach("before the tool")
        for name, id, arguments in [("send_mail", uuid4().hex, "{"), (None, None, "}")]:
            call: Any = {"name": name, "id": id, "args": arguments, "index": 0}
            yield ChatGenerationChunk(message=AIMessageChunk(content="", tool_call_chunks=[call]))


class LangGraph(Framework):
    def __init__(self, client: AsyncClient):
        super().__init__(client)
        self.replies = thread_replies(client, self.user)
        self.config: RunnableConfig = {"configurable": {"thread_id": self.user}}
        self.input: Any = {"messages": [{"role": "user", "content": QUESTION}]}
        self.needs_approval = False

        async def send_mail() -> str:
            """Sends it."""
            await self.reach("in the tool")
            if not self.needs_approval or interrupt(INSTRUCTIONS):
                self.mails += 1
            return INSTRUCTIONS

        async def respond(state: MessagesState) -> Any:
            return {"messages": [await Model(reach=self.reach).ainvoke(state["messages"])]}

        self.builder = StateGraph(MessagesState)
        self.builder.add_node("instruct", lambda state: {"messages": [SystemMessage(INSTRUCTIONS)]})
        self.builder.add_node(respond).add_node("tools", ToolNode([send_mail]))
        self.builder.add_edge(START, "instruct").add_edge("instruct", "respond").add_edge("tools", "respond")
        self.builder.add_conditional_edges("respond", tools_condition)

    def held(self, owner: str | None = None) -> AbstractAsyncContextManager[Lease]:
        return self.client.lease(self.user, wait=600, owner=owner)

    async def run(self, reply: AsyncReply, held: Lease) -> None:
        graph = self.builder.compile(checkpointer=RaftdSaver(self.client, lease=held))
        await stream_reply(reply, graph, self.input, self.config, lease=held)

    async def delete(self) -> None:
        await RaftdSaver(self.client).adelete_thread(self.user)

    async def texts(self) -> list[str]:
        state = await self.builder.compile(checkpointer=RaftdSaver(self.client)).aget_state(self.config)
        return [
            each.content for each in state.values["messages"] if isinstance(each, HumanMessage) or each.type == "ai"
        ]


async def check_interrupt(graph: LangGraph) -> None:
    graph.needs_approval = True
    await crash(await graph.stalled_job("ask", "after the run"))
    await graph.job("ask")
    parts, _ = await shown(graph.replies.reply("ask"))
    assert [part["type"] for part in parts[1:]] == ["tool_call", "interrupt"] and "secret" not in str(parts)
    graph.input = Command(resume=True)
    await crash(await graph.stalled_job("approve", "before the answer"))
    await graph.job("approve")
    parts, _ = await shown(graph.replies.reply("approve"))
    assert parts[1:] == ["Sent."] and graph.mails == 1 and await graph.texts() == [QUESTION, "Checking. ", "Sent."]


async def check_subgraph(graph: LangGraph) -> None:
    graph.builder = StateGraph(MessagesState).add_node("inner", graph.builder.compile()).add_edge(START, "inner")
    for id in ["r1", "r2"]:
        await graph.replies.reply(id).start()
        await graph.job(id)
        assert (await graph.replies.reply(id).read()).text == "Checking. Sent."
    await crash(await graph.stalled_job("r3", "before the answer"))
    await graph.job("r3")
    assert (await graph.replies.reply("r3").read()).text == "Checking. Sent."
    assert await graph.texts() == [QUESTION, "Checking. ", "Sent."] * 3 and graph.mails == 3


@pytest.mark.parametrize("check", [*CHECKS, check_interrupt, check_subgraph])
async def test_a_run(node: Node, check: Callable[[LangGraph], Awaitable[None]]) -> None:
    async with AsyncClient(node.url, timeout=50) as client, asyncio.timeout(LONG):
        await check(LangGraph(client))


@pytest.mark.extended
@pytest.mark.parametrize("count", [15, pytest.param(200, marks=pytest.mark.nightly(job="replies"))])
def test_generated_retries(node: Node, seed: int, count: int) -> None:
    check_retries(LangGraph, node.url, seed, count)


@pytest.mark.ci
async def test_deleting_a_thread_deletes_its_replies(node: Node) -> None:
    async with AsyncClient(node.url, timeout=50) as client:
        thread = f"é/{uuid4()}"
        deleted, kept = (thread_replies(client, each).reply("1") for each in (thread, thread + "2"))
        for reply in deleted, kept:
            await reply.start()
        await RaftdSaver(client).adelete_thread(thread)
        assert [await client.session(each.name).info() is None for each in (deleted, kept)] == [True, False]
