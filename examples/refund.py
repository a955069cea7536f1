"""A LangGraph agent behind a job queue. It remembers each customer, and refunds an order once a person approves.

    pip install './clients/python[langgraph]' langchain
    python examples/refund.py http://127.0.0.1:8001 http://127.0.0.1:8002 http://127.0.0.1:8003

A web server would call `ask` and `decide`, and relay the events of their reply. Any number of processes can call
`work`. The model is scripted, so this needs no API key. test_refund.py tests the handler.
"""

import asyncio
import sys
from collections.abc import Awaitable, Callable, Sequence
from typing import Any, Self
from uuid import uuid4

import raftd
from langchain.agents import create_agent
from langchain.tools import ToolRuntime
from langchain_core.language_models import BaseChatModel
from langchain_core.messages import AIMessage, BaseMessage
from langchain_core.outputs import ChatGeneration, ChatResult
from langchain_core.runnables import RunnableConfig
from langgraph.types import Command, interrupt
from raftd.langgraph import RaftdSaver, RaftdStore, stream_reply, thread_replies

Pay = Callable[[str, str], Awaitable[None]]
"""Takes an order and an idempotency key."""


class Shop:
    """A thread's id is `USER/CHAT`."""

    def __init__(self, client: raftd.AsyncClient, model: BaseChatModel, pay: Pay, queue: str = "shop"):
        async def refund(order: str, runtime: ToolRuntime) -> str:
            """Refunds an order."""
            if not interrupt(f"Refund {order}?"):
                return f"The refund of {order} was declined."
            # A job can run again after the payment. The call's id stays the same, so the provider pays once.
            await pay(order, f"{runtime.config['configurable']['thread_id']}/{runtime.tool_call_id}")
            await store.aput(memories_of(runtime), order, {"status": "refunded"})
            return f"{order} was refunded."

        async def recall(runtime: ToolRuntime) -> str:
            """Lists the customer's refunds, from all of their chats."""
            orders = [each.key for each in await store.asearch(memories_of(runtime))]
            return f"Refunded so far: {', '.join(orders) or 'nothing'}."

        store = RaftdStore(client)
        self.client = client
        self.queue = client.queue(queue)
        self.graph = create_agent(model, [refund, recall], checkpointer=RaftdSaver(client), store=store)

    async def ask(self, thread: str, question: str) -> raftd.AsyncReply:
        """One write stores the question and queues its job."""
        reply = thread_replies(self.client, thread).reply(uuid4().hex)
        await reply.start(append=[question], job=self.queue.job({"thread": thread}))
        return reply

    async def approvals(self, thread: str) -> dict[str, str]:
        """The text of each pending approval, by its id."""
        state = await self.graph.aget_state({"configurable": {"thread_id": thread}})
        return {each.id: each.value for each in state.interrupts}

    async def decide(self, thread: str, approval: str, is_approved: bool) -> raftd.AsyncReply | None:
        """Returns None if it was decided already, or a newer question has withdrawn it."""
        job = self.queue.job({"thread": thread, "resume": {approval: is_approved}})
        return await thread_replies(self.client, thread).resume(approval, job=job)

    async def handle(self, job: raftd.Job) -> None:
        """After an exception or a crash, the next attempt continues from the last checkpoint."""
        thread = job.data["thread"]
        input: Any = Command(resume=job.data["resume"]) if "resume" in job.data else None
        config: RunnableConfig = {"configurable": {"thread_id": thread}}
        async with thread_replies(self.client, thread).reply(str(job.reply_id)) as reply:
            await stream_reply(reply, self.graph, input, config)

    async def work(self, **options: Any) -> None:
        await self.queue.work(self.handle, **options)


def memories_of(runtime: ToolRuntime) -> tuple[str, str]:
    return "refunds", runtime.config["configurable"]["thread_id"].partition("/")[0]


class ScriptedModel(BaseChatModel):
    """Replace it with your model, such as `init_chat_model(…)`. This one calls a tool, and repeats its result."""

    @property
    def _llm_type(self) -> str:
        return "scripted"

    def bind_tools(self, tools: Sequence[Any], **_: Any) -> Self:
        return self

    def _generate(self, messages: list[BaseMessage], *_: Any, **__: Any) -> ChatResult:
        text = messages[-1].text
        name, arguments = ("refund", {"order": text.split()[-1]}) if text.startswith("Refund") else ("recall", {})
        call = AIMessage("", tool_calls=[{"name": name, "args": arguments, "id": uuid4().hex}])
        message = AIMessage(text) if messages[-1].type == "tool" else call
        return ChatResult(generations=[ChatGeneration(message=message)])


async def main(urls: list[str]) -> None:
    async def pay(order: str, key: str) -> None:
        print(f"payments: refunding {order}")

    async def answer(reply: raftd.AsyncReply | None) -> str:
        await shop.work(until_empty=True)
        return (await reply.read()).text if reply else ""

    user = uuid4().hex
    async with raftd.AsyncClient(*urls) as client:
        shop = Shop(client, ScriptedModel(), pay)
        await answer(await shop.ask(f"{user}/monday", "Refund A-17"))
        for approval, text in (await shop.approvals(f"{user}/monday")).items():
            print(f"approval: {text}")
            print("agent:", await answer(await shop.decide(f"{user}/monday", approval, is_approved=True)))
        print("agent, in another chat:", await answer(await shop.ask(f"{user}/tuesday", "What did I get back?")))


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1:] or ["http://127.0.0.1:8001"]))
