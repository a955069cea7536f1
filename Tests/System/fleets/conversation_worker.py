"""An observer, and a worker that runs one turn after the other, each on a random conversation."""

import asyncio
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from itertools import count
from math import inf
from random import Random
from typing import Any

from agents import Agent, RunConfig, Runner, function_tool
from agents.testing import ModelStep, ScriptedModel, assistant_message, function_call
from raftd import AsyncClient, Client, KeyChange, Lease, LeaseLost, SessionAppend
from raftd.openai_agents import RaftdSession

from .conversations import HELD, LAST_KEY, Plan
from .journal import Journal
from .supervisor import LEASE_TTL, TIMEOUT_SECONDS

CONVERSATIONS = 200
TOOL_SECONDS = 0.4


def observe(plan: Plan) -> None:
    """Records the revision of each entry and of each lease's end, until LAST_KEY is written. It follows the run, since
    a restarted node does not have the whole history."""
    with (
        Client(*plan.urls, timeout=TIMEOUT_SECONDS) as client,
        client.feed(keys=HELD, sessions="", from_revision=1) as changes,
    ):
        for change in changes:
            if isinstance(change, SessionAppend):
                plan.journal.record("appended", change.session, change.index, change.revision)
            elif isinstance(change, KeyChange) and change.key == LAST_KEY:
                return
            elif isinstance(change, KeyChange) and change.value is None:
                plan.journal.record("lease ended", change.key.removeprefix(HELD), change.revision)


def work(plan: Plan, number: int) -> None:
    asyncio.run(_work(plan, number))


async def _work(plan: Plan, number: int) -> None:
    random = Random(f"{plan.seed}/{number}")
    with Client(*plan.urls, timeout=TIMEOUT_SECONDS) as blocking:
        async with AsyncClient(*plan.urls, timeout=TIMEOUT_SECONDS) as client:
            for turn in (f"{number}.{serial}" for serial in count()):
                if time.monotonic() > plan.end:
                    return
                conversation = str(random.randrange(CONVERSATIONS))
                # `exclusive` stops a run by the worker's own clock. With a mere claim, only the cluster can stop it.
                uses_claim = not plan.is_fenced or random.random() < 0.5
                with suppress(LeaseLost):
                    async with _holding(plan, client, blocking, conversation, uses_claim) as (session, lease):
                        if lease is not None:
                            await client.put(HELD + turn, "", ends_with=lease, lease=lease)
                        await _run(plan.journal, session, turn, uses_claim)


@asynccontextmanager
async def _holding(
    plan: Plan, client: AsyncClient, blocking: Client, conversation: str, uses_claim: bool
) -> AsyncIterator[tuple[RaftdSession, Lease | None]]:
    session = RaftdSession(client, conversation)
    if not plan.takes_lease:
        yield session, None
    elif uses_claim:
        with blocking.lease(session.name, ttl=LEASE_TTL, wait=inf) as lease:
            yield RaftdSession(client, conversation, lease=lease.claim if plan.is_fenced else None), lease
    else:
        async with session.exclusive(lease_ttl=LEASE_TTL) as held:
            yield held, held.lease


@function_tool
async def look_up() -> str:
    """Takes a while."""
    await asyncio.sleep(TOOL_SECONDS)
    return "found"


async def _converse(session: RaftdSession | None, turn: str) -> None:
    """Stores a question, a tool call, its output, and a reply that says how many questions the model was shown."""

    def reply(call: Any) -> ModelStep:
        questions = sum(item.get("role") == "user" for item in call.input)
        return ModelStep(output=[assistant_message(f"{turn} {questions}", item_id=f"msg_{turn}")])

    model = ScriptedModel([[function_call("look_up", {}, call_id=turn)], ModelStep.respond(reply)])
    agent = Agent(name="fleet", model=model, tools=[look_up])
    await Runner.run(agent, turn, session=session, run_config=RunConfig(tracing_disabled=True))


async def _run(journal: Journal, session: RaftdSession, turn: str, uses_claim: bool) -> None:
    try:
        await _converse(session, turn)
    except LeaseLost:
        if uses_claim:
            journal.record("rejected", turn)
        raise
    journal.record("acknowledged", session.name, turn)


# Does the SDK's lazy imports once, before workers are forked. In each worker they could outlast a lease.
asyncio.run(_converse(None, "warm-up"))
