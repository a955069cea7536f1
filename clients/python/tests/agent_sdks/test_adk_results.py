"""What readers and the model get as the result of an ADK tool."""

import asyncio

import pytest
from raftd.google_adk._recorder import Recorder
from raftd.google_adk._replay import ABORTED
from replies import LONG, status_of

from .generated_adk import call
from .test_adk_replies import activity, agent, chat_with, payments, response, words

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning", "ignore:.*EXPERIMENTAL")


@pytest.mark.parametrize(("options", "expected"), [({}, []), ({"show_result": "if_empty"}, ['{"note":', '"fraud"}'])])
async def test_a_record_is_private_by_default(node, options, expected):
    def escalate(tool_context):
        tool_context.actions.skip_summarization = True
        return {"note": "fraud"}

    async with chat_with(node, agent(call("escalate"), tools=[escalate])) as chat:
        assert words(await chat.ask("Go", **options)) == expected


@pytest.mark.parametrize("is_confirmed", [None, False, True])
async def test_only_a_confirmed_call_may_have_run(node, is_confirmed, monkeypatch):
    """The run is stopped before the tool, which is also where ADK asks for the confirmation."""

    async def record_unless_aborted(self, event, record=Recorder._record):
        """ADK's own result for an aborted call races with the stop, which rejects the run's writes. Here it loses."""
        if event.error_code != ABORTED:
            await record(self, event)

    monkeypatch.setattr(Recorder, "_record", record_unless_aborted)

    async def stall(**_):
        if stalls:
            has_stalled.set()
            await asyncio.Event().wait()

    _, pay = payments()
    stalls, has_stalled, message = False, asyncio.Event(), "Pay"
    async with chat_with(node, agent(call("pay", amount=5), "Fine", tools=[pay], before_tool_callback=stall)) as chat:
        if is_confirmed is not None:
            request = activity(await chat.ask("Pay"), "approval")
            message = response(request, "adk_request_confirmation", confirmed=is_confirmed)
        stalls = True
        job = asyncio.create_task(chat.job(reply := await chat.start(), message))
        await asyncio.wait_for(has_stalled.wait(), LONG)
        await reply.stop()
        assert await status_of(job) == "stopped" and await chat.job(await chat.start("And?")) == ["Fine"]
        results = [each for event in (await chat.session()).events for each in event.get_function_responses()]
        result = [each.response["error"] for each in results if each.name == "pay"][-1]
        assert ("may or may not" if is_confirmed else "did not run") in result
