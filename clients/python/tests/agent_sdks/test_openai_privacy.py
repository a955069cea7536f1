"""What readers and the cluster must not get of an OpenAI run."""

import asyncio
from contextlib import suppress
from dataclasses import dataclass

import pytest
from agents import (
    Agent,
    GuardrailFunctionOutput,
    InputGuardrail,
    InputGuardrailTripwireTriggered,
    OutputGuardrail,
    OutputGuardrailTripwireTriggered,
    Runner,
    function_tool,
)
from agents.testing import ScriptedModel, assistant_message, function_call
from raftd import AsyncReply
from raftd.openai_agents import decide, pending_approvals, save_paused
from raftd.openai_agents._records import Store
from replies import crash, shown, until_text

from .test_openai_replies import Desk


@pytest.fixture
def written(monkeypatch):
    """Each text that a reply gets, even if it is withdrawn before a reader sees it."""
    texts, write = [], AsyncReply.write

    async def record(reply, data):
        texts.extend([data] if isinstance(data, str) else [])
        await write(reply, data)

    monkeypatch.setattr(AsyncReply, "write", record)
    return texts


def says(text, *tools):
    return [
        assistant_message(text, item_id=text),
        *(function_call(each, {"input": ""}, call_id=each) for each in tools),
    ]


@pytest.mark.parametrize("is_blocked", [True, False])
@pytest.mark.parametrize("owner", ["agent", "run_config", "successor", "caller of an agent"])
@pytest.mark.parametrize("crashes", [False, True])
async def test_text_waits_for_an_output_guardrail(client, written, owner, is_blocked, crashes):
    async def check(*_):
        await desk.reach("in the guardrail")
        assert "4111" not in "".join(written)
        return GuardrailFunctionOutput(None, is_blocked)

    desk, guardrails = Desk(client), [OutputGuardrail(check)]
    desk.agent.model = ScriptedModel([says("4111?", "mail"), says("4111."), says("4111.")])
    if owner == "run_config":
        desk.options = {"run_config": {"output_guardrails": guardrails}}
    else:
        desk.agent.output_guardrails = guardrails
    if owner == "successor":
        desk.agent = Agent("front", handoffs=[desk.agent], model=ScriptedModel([says("Hi", "transfer_to_desk")]))
    elif owner == "caller of an agent":
        desk.agent.tools = [Agent("mail", model=ScriptedModel([says("4111!")])).as_tool("mail", "Mails.")]
        desk.options = {"inner": True}
    id = await desk.start("Go", keep_partial=True)
    if crashes:
        await crash(await desk.stalled_job(id, "in the guardrail"))
    with suppress(OutputGuardrailTripwireTriggered):
        await desk.job(id)
    info = await desk.reply.read()
    if is_blocked:
        assert info.status == "failed" and "4111" not in str([written, await desk.replies.pending()])
    else:
        expected = ["Hi"] * (owner == "successor") + ["4111?"] + ["4111!"] * ("inner" in desk.options) + ["4111."]
        assert (info.status, info.text.split()) == ("complete", expected)


@pytest.mark.parametrize("how", ["show_unchecked", "handoff"])
async def test_text_that_no_guardrail_holds_arrives_before_the_end(client, written, how):
    desk = Desk(client, show_unchecked=how == "show_unchecked")
    desk.agent.model = ScriptedModel([says("One.", "mail"), says("Two.")])
    if how == "handoff":
        desk.agent = Agent("front", handoffs=[desk.agent], model=ScriptedModel([says("Hi.", "transfer_to_desk")]))
    desk.agent.output_guardrails = [OutputGuardrail(lambda *_: GuardrailFunctionOutput(None, False))]
    await desk.ask("Go")
    parts, _ = await shown(desk.reply)
    assert parts[0].endswith("One.") and "".join(written).split() == ["Hi."] * (how == "handoff") + ["One.", "Two."]


@pytest.mark.parametrize("is_blocked", [True, False])
async def test_text_waits_for_a_parallel_input_guardrail(client, written, is_blocked):
    class Model(ScriptedModel):
        async def stream_response(self, *arguments, **options):
            async for event in super().stream_response(*arguments, **options):
                yield event
                if event.type == "response.output_item.done" and event.item.type == "function_call":
                    has_answered.set()

    async def check(*_):
        await has_answered.wait()
        for _ in range(100):
            await asyncio.sleep(0)
        return GuardrailFunctionOutput(None, is_blocked)

    has_answered = asyncio.Event()
    desk = Desk(client)

    async def mail(input: str) -> None:
        await until_text(desk.reply, "4111.")

    desk.agent.model, desk.agent.tools = Model([says("4111.", "mail"), says("Sent.")]), [function_tool(mail)]
    desk.agent.input_guardrails = [InputGuardrail(check)]
    with suppress(InputGuardrailTripwireTriggered):
        await desk.ask("Go")
    assert "".join(written) == ("" if is_blocked else "4111.\n\nSent.")


@dataclass
class Ticket:
    note: str


@pytest.mark.parametrize("result", [{"note": "fraud"}, ["fraud"], Ticket("fraud"), "fraud"], ids=repr)
async def test_only_a_result_that_is_a_string_is_shown_by_default(client, result):
    desk = Desk(client)
    desk.agent.tools = [function_tool(lambda input: result, name_override="mail", strict_mode=False)]
    desk.agent.tool_use_behavior = "stop_on_first_tool"
    for places in [], ["after the run"]:
        assert await desk.ask("mail", crash_at=places) == (result if isinstance(result, str) else "")
    desk.options = {"show_result": "if_empty"}
    assert "fraud" in await desk.ask("mail")


async def test_a_result_that_release_0_11_has_recorded_is_still_shown(client):
    desk = Desk(client)
    desk.agent.tool_use_behavior = "stop_on_first_tool"
    await crash(await desk.stalled_job(await desk.start("mail"), "after the run"))
    store = Store(desk.session, None, None)
    record = await store.load("progress")
    del record["progress"]["runner"]["is_text"]
    await store.save("progress", record)
    await desk.job(desk.reply.id)
    assert (await desk.reply.read()).text == "secret receipt"


async def test_no_request_has_the_text_of_an_encrypted_chat(client):
    async def record(step):
        bodies.append(step.request.body or b"")
        return await send(step)

    desk, bodies, send = Desk(client), [], client._transport.send
    client._transport.send = record
    desk.encrypt()
    desk.agent.tools[0].needs_approval = True
    await desk.start("A secret")
    assert await desk.ask("Another secret") == "Re: Another secret"
    await desk.ask("mail the secret")
    decisions = {each.call_id: True for each in await pending_approvals(client, desk.user)}
    with pytest.raises(ValueError, match="cipher"):
        await decide(desk.session, decisions, reason="a secret reason")
    reply = await decide(desk.session, decisions, reason="a secret reason", cipher=desk.cipher)
    await desk.job(reply.id)
    assert "a secret reason" in str(desk.agent.model.calls[-1].input)

    plain = desk.session.replies().reply("plain")
    with pytest.raises(ValueError, match="cipher"):
        await plain.start(append=["A secret"])
    await plain.start()
    with pytest.raises(ValueError, match="plain text"):
        async with plain, desk.held() as held:
            await desk.run(plain, held)
    async with desk.held() as held:
        state = (await Runner.run(desk.agent, "mail the secret", session=desk.wrap(held))).to_state()
        with pytest.raises(ValueError, match="cipher"):
            await save_paused(held, state)
        await save_paused(held, state, cipher=desk.cipher)
    assert not [each for each in bodies if b"secret" in each]
