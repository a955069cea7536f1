"""Generated agents of the OpenAI Agents SDK, with a fault at each step."""

import asyncio
from itertools import count
from random import Random

import pytest
from generated_replies import Trial, World, check_agents, converse
from raftd import AsyncClient
from replies import until_text

from .generated_openai import OpenAIChat


@pytest.mark.ci
def test_a_few_agents(node):
    check_agents(OpenAIChat, node.url, 1, 2)


@pytest.mark.extended
@pytest.mark.parametrize("agent", [321174, 1147], ids=["guarded", "ends with a denied tool"])
def test_an_inner_agent(node, agent):
    check_agents(OpenAIChat, node.url, agent, 1)


class StopAfterText(Trial):
    """Stops with `keep_partial` once readers have the model's last message, which a fault usually overtakes."""

    def __init__(self, chat, url):
        super().__init__(chat, url, "stop", Random(0))
        self.keep_partial = chat.show_unchecked = True

    async def start(self, input):
        self.first_step = len(self.world.steps)
        return await super().start(input)

    async def interrupt(self, reply, job, reader):
        for step in self.world.steps[self.first_step :]:
            if step.startswith("token turn"):
                await until_text(reply, step.removeprefix("token "))
        await super().interrupt(reply, job, reader)


@pytest.mark.extended
@pytest.mark.parametrize("wrapper", [None, "encrypted", "compacting"])
@pytest.mark.parametrize("has_guarded_pause", [False, True])
def test_partial_text_is_kept_after_a_filtered_handoff(node, seed, wrapper, has_guarded_pause):
    """The history then ends with a message of the model, as if the run had ended."""

    def is_suitable(chat):
        plan = chat.plan
        if chat.wrapper != wrapper or plan.ending != "filtered" or not plan.turns[-1].messages:
            return False
        turn = plan.successor.turns[0]
        guards_a_tool = plan.successor.is_guarded and plan.successor.ending == "tool"
        if has_guarded_pause != (guards_a_tool and any(call.needs_approval for call in turn.calls)):
            return False
        return turn.messages and turn.delivery != "whole"

    async def main():
        agent = next(each for each in count(seed) if is_suitable(OpenAIChat(each, World(), None)))
        async with AsyncClient(node.url, timeout=50) as client:
            for step in count():
                chat = OpenAIChat(agent, World(step), client)
                if await converse(chat, StopAfterText(chat, node.url).ask, greets=False) is not None:
                    return step

    assert asyncio.run(main()) > 0


@pytest.mark.nightly(job="replies")
def test_many_agents(node, seed):
    check_agents(OpenAIChat, node.url, seed, 200)
