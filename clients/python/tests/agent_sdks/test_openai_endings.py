"""OpenAI runs that end without a final message of the model."""

import pytest
from agents.testing import ModelStep, ScriptedModel, assistant_message, function_call
from raftd import ReplyError

from .test_openai_replies import Desk


@pytest.mark.parametrize("said", [[], ["One moment."]])
@pytest.mark.parametrize("mode", [None, "always", "never"])
async def test_when_readers_get_a_result_that_ends_the_run(client, said, mode):
    for crash_at in [], ["after the run"]:
        desk = Desk(client, **({"show_result": mode} if mode else {}))
        turn = [*map(assistant_message, said), function_call("mail", {"input": ""}, call_id="c1")]
        desk.agent = desk.agent.clone(model=ScriptedModel([turn]), tool_use_behavior="stop_on_first_tool")
        expected = {None: said or ["secret receipt"], "always": [*said, "secret receipt"], "never": said}
        assert await desk.ask("Go", crash_at=crash_at) == "\n\n".join(expected[mode])


@pytest.mark.skipif(not hasattr(ModelStep, "checkpoint_reason"), reason="new in SDK 0.30")
async def test_a_model_that_stops_at_a_checkpoint_fails_the_reply(client):
    desk = Desk(client)
    desk.agent.model = ScriptedModel([ModelStep(output=[assistant_message("Hm.")], checkpoint_reason="deadline")])
    with pytest.raises(ReplyError, match="before its answer"):
        await desk.ask("one")
