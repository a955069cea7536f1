"""Turns of the OpenAI Agents SDK. Needs the dependency group `benchmarks`."""

import time

from agents import Agent, Runner, set_tracing_disabled
from agents.testing import ScriptedModel, assistant_message
from raftd import AsyncClient, RaftdError
from raftd.openai_agents import RaftdSession
from testbed.links import CLIENT_PORT
from testbed.node import NodeFailure, Site

TTL_SECONDS = 86_400


async def time_turns(site: Site, count: int) -> list[float]:
    """The seconds of each turn of one conversation, after a first that creates it. Raises NodeFailure."""
    set_tracing_disabled(True)
    times = []
    async with AsyncClient(f"http://{site.host}:{CLIENT_PORT}") as client:
        for _ in range(count + 1):
            agent = Agent(name="assistant", model=ScriptedModel([[assistant_message("Snow.")]]))
            began = time.monotonic()
            try:
                async with RaftdSession(client, f"ada/{site.host}", ttl=TTL_SECONDS).exclusive() as session:
                    await Runner.run(agent, "And tomorrow?", session=session)
            except RaftdError as error:
                raise NodeFailure(f"a turn failed: {error}") from error
            times.append(time.monotonic() - began)
    return times[1:]
