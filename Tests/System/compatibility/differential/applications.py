"""Generated applications of release 0.8 that depart from the manual's examples.

The frameworks are imported on demand, since a recorder needs only one."""

import asyncio
from importlib import import_module
from random import Random
from typing import Any

from raftd import AsyncClient

from .python_calls import describe
from .records import Record

LEASE_TTL = 600
NAMES = ["{pause}", "after-{reply}", "after-{reply}", "after-review-{turn}", "click-{turn}"]
"""Of the reply that continues a paused graph."""


async def observe(record: Record, reply: Any, job: Any) -> list[Any]:
    """Runs the job, and returns what a reader ends with."""
    error: Any = (await asyncio.gather(job, return_exceptions=True))[0]
    parts, end = await import_module("replies").shown(reply)
    record["results"].append([error and describe(error), end["status"]])
    record["events"].append(parts)
    return parts


async def subclasses(client: AsyncClient, random: Random, record: Record) -> None:
    """OpenAI agents with their own constructors, whose first job is cancelled in a tool."""
    sdk, testing, adapter = map(import_module, ["agents", "agents.testing", "raftd.openai_agents"])
    calls = [("work", {"step": step}) for step in range(random.randint(2, 3))]
    stalls_at = random.randrange(len(calls))
    has_stalled = asyncio.Event()
    if random.random() < 0.5:
        calls.insert(random.randrange(len(calls)), ("transfer_to_second", {}))

    async def work(step: int) -> str:
        record["calls"].append(step)
        if step == stalls_at and not has_stalled.is_set():
            has_stalled.set()
            await asyncio.Event().wait()
        return "done"

    def respond(request: Any) -> list[Any]:
        turn = sum("output" in item for item in request.input)
        if turn == len(calls):
            return [testing.assistant_message("Done.")]
        return [testing.function_call(*calls[turn], call_id=f"call{turn}")]

    def draw_agent(name: str, *handoffs: Any) -> Any:
        model = testing.ScriptedModel([testing.ModelStep.respond(respond)] * 10)
        fields = {"name": name, "model": model, "tools": [sdk.function_tool(work)], "handoffs": list(handoffs)}
        constructors = [
            lambda self: sdk.Agent.__init__(self, **fields),
            lambda self, **options: sdk.Agent.__init__(self, **fields, **options),
            lambda self, **options: sdk.Agent.__init__(self, **fields | options),
        ]
        return type("Custom", (sdk.Agent,), {"__init__": random.choice(constructors)})()

    async def job() -> None:
        async with reply, session.exclusive(lease_ttl=LEASE_TTL) as held:
            await adapter.stream_reply(reply, held, agent)

    agent = draw_agent("first", draw_agent("second"))
    session = adapter.RaftdSession(client, "ada/chat")
    reply = session.replies().reply("r", lease_ttl=LEASE_TTL)
    await reply.start(append=["Work."])
    first = asyncio.create_task(job())
    await has_stalled.wait()
    await import_module("replies").crash(first)
    await observe(record, reply, job())


async def pauses(client: AsyncClient, random: Random, record: Record) -> None:
    """A LangGraph chat that loops on `interrupt()` or a breakpoint, and names the replies of its decisions itself."""
    from langchain_core.messages import AIMessage
    from langgraph.checkpoint.base import BaseCheckpointSaver
    from langgraph.graph import START, MessagesState, StateGraph
    from langgraph.types import Command, interrupt
    from raftd.langgraph import RaftdSaver, stream_reply, thread_replies

    questions = random.choice([0, 1, 2, 3])
    name = random.choice(NAMES)
    uses_ids = random.random() < 0.5
    # At a breakpoint, a message that LangGraph does not stream is private.
    form = random.choice(["message", "dict", "tuple"]) if questions else "message"
    has_alist = questions or uses_ids or random.random() < 0.5

    def answer(state: Any) -> Any:
        text = f"answer {len(state['messages'])}"
        forms = {"message": AIMessage(text), "dict": {"role": "assistant", "content": text}, "tuple": ("ai", text)}
        return {"messages": [forms[form]]}

    def person(state: Any) -> Any:
        record["calls"].append(said := [interrupt(each) for each in range(questions)])
        return {"messages": [("user", str(said))]}

    async def job(id: str, input: Any) -> None:
        async with replies.reply(id, lease_ttl=LEASE_TTL) as held:
            await stream_reply(held, graph, input, {"configurable": {"thread_id": "t"}})

    saver = type("Saver", (RaftdSaver,), {} if has_alist else {"alist": BaseCheckpointSaver.alist})(client)
    builder = StateGraph(MessagesState).add_sequence([answer, person]).add_edge(START, "answer")
    graph = builder.add_edge("person", "answer").compile(saver, interrupt_before=[] if questions else ["person"])
    replies = thread_replies(client, "t")
    reply: Any = replies.reply("r")
    await reply.start(append=["Hello"])
    parts = await observe(record, reply, job(reply.id, None))
    for turn in range(4):
        ids = [each["id"] for each in parts if isinstance(each, dict) and each["id"]]
        reply = await replies.resume(name.format(pause=ids[0] if ids else turn, reply=reply.id, turn=turn))
        value = dict.fromkeys(ids, f"input {turn}") if uses_ids else f"input {turn}"
        parts = await observe(record, reply, job(reply.id, Command(resume=value) if ids or uses_ids else None))


APPLICATIONS = {"subclasses": subclasses, "pauses": pauses}


async def record(url: str, suite: str, seed: int) -> Record:
    observed: Record = {"results": [], "events": [], "calls": []}
    async with AsyncClient(url, timeout=50) as client:
        await APPLICATIONS[suite](client, Random(seed), observed)
    return observed
