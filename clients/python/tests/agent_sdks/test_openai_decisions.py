"""A decision on an OpenAI call is carried out once, and the model learns what has run."""

import asyncio
from uuid import uuid4

import pytest
from agents import Runner, ShellTool
from agents.testing import ModelStep, ScriptedModel, assistant_message, function_call
from openai.types.responses import Response, ResponseCompletedEvent
from raftd import LeaseLost
from raftd.openai_agents import RaftdSession, decide, load_paused, save_paused
from replies import shown

from .test_approvals import Shop


async def test_a_double_click_through_load_paused_pays_once(client):
    async def click():
        async with shop.held() as held:
            if state := await load_paused(held, shop.agent):
                state.approve(*state.get_interruptions())
                return (await Runner.run(shop.agent, state, session=held)).final_output

    shop = Shop(client)
    async with shop.held() as released:
        await save_paused(released, (await Runner.run(shop.agent, "Refund it", session=released)).to_state())
    with pytest.raises(ValueError, match="exclusive"):
        await load_paused(shop.session, shop.agent)
    with pytest.raises(LeaseLost):
        await load_paused(released, shop.agent)
    async with client.lease(shop.user) as lease:
        assert await load_paused(RaftdSession(client, shop.session.session_id, lease=lease), shop.agent)
    assert set(await asyncio.gather(click(), click())) == {"Done.", None} and shop.mails == 1


async def test_a_shell_call_that_was_not_approved_is_not_reported_as_interrupted(client):
    """The SDK does not say which shell call begins."""

    def shell_call(id):
        return {"type": "shell_call", "id": id, "call_id": id, "status": "completed", "action": {"commands": [id]}}

    shop = Shop(client)
    shell = ShellTool(executor=lambda _: "ran", needs_approval=lambda _, action, id: id == "rm")
    shop.agent.tools.append(shell)
    response = Response.model_construct(id="r", output=[shell_call("ls"), shell_call("rm")])
    calls = ResponseCompletedEvent(type="response.completed", response=response, sequence_number=0)
    shop.agent.model = model = ScriptedModel([ModelStep.stream([calls]), [assistant_message("Fine.")]])
    await shop.complete("ask")
    assert await shop.pending() == ["rm"]
    await shop.complete("ask again")
    assert "ran" in str(model.calls[-1].input) and "may not have" not in str(model.calls[-1].input)


@pytest.mark.parametrize("is_given_to_the_job", [False, True])
async def test_a_question_waits_for_a_running_tool(client, is_given_to_the_job):
    shop = Shop(client)
    refunds = [function_call("refund", {"order": id}, call_id=id) for id in ("c1", "c2")]
    shop.agent.model = ScriptedModel([refunds, [assistant_message("Welcome.")]])
    await shop.complete("ask")
    id = "c1" if is_given_to_the_job else (await decide(shop.session, {"c1": True})).id
    job = await shop.stalled_job(id, "after the tool")
    await (thanks := shop.replies.reply(uuid4().hex)).start(append=["Thanks"])
    assert await decide(shop.session, {"c2": True}) is None
    assert is_given_to_the_job or (await decide(shop.session, {"c1": True})).id == id
    shop.may_continue.set()
    await asyncio.gather(job, shop.job(thanks.id))
    assert (await shown(shop.replies.reply(id)))[0][-1] == {"type": "approval", "name": "refund", "call_id": "c2"}
    assert (await thanks.read()).text == "Welcome." and shop.mails == 1
    assert [each["output"] for each in await shop.session.get_items() if "output" in each] == ["done"]
