"""What generated OpenAI agents do not cover: the manual, edits, guardrails that trip, options and bad input."""

import asyncio
import gc
import re
from contextlib import nullcontext
from uuid import uuid4

import pytest
from agents import (
    Agent,
    GuardrailFunctionOutput,
    InputGuardrail,
    InputGuardrailTripwireTriggered,
    MaxTurnsExceeded,
    OutputGuardrail,
    OutputGuardrailTripwireTriggered,
    RunConfig,
    RunContextWrapper,
    RunHooks,
    UserError,
    function_tool,
    handoff,
)
from agents.extensions.handoff_filters import remove_all_tools
from agents.extensions.memory import EncryptedSession
from agents.testing import ModelStep, ScriptedModel, assistant_message, function_call
from framework_replies import Framework
from guide import REPOSITORY, framework_example, working
from raftd import AsyncClient, InvalidRequest, ReplyError, SessionAppend
from raftd.openai_agents import RaftdSession, pending_approvals, stream_reply
from replies import LONG, crash, shown

from .test_users import token_for


class Desk(Framework):
    """The agent calls the tools that a question names, and otherwise echoes the last item."""

    def __init__(self, client, user=None, **options):
        super().__init__(client, user)
        self.session = RaftdSession(client, f"{self.user}/chat")
        self.replies, self.options, self.wrap = self.session.replies(), options, lambda held: None
        tools = [function_tool(lambda input: "secret receipt", name_override="mail", strict_mode=False)]
        self.agent = Agent(name="desk", tools=tools, model=ScriptedModel([ModelStep.respond(self.respond)] * 20))

    def encrypt(self):
        self.wrap = lambda held: EncryptedSession(held.session_id, held, "key")
        self.cipher = self.wrap(self.session).cipher
        self.replies = self.session.replies(cipher=self.cipher)

    async def respond(self, call):
        last = call.input[-1]
        await self.reach("before the answer" if "output" in last else "before the text")
        names = [tool.name for tool in self.agent.tools if tool.name in last.get("content", "")]
        calls = [function_call(name, {"input": "secret"}, call_id=uuid4().hex) for name in names]
        return calls or [assistant_message(f"Re: {last.get('content', 'tool')}", item_id=uuid4().hex)]

    def held(self, owner=None):
        return self.session.exclusive()

    async def run(self, reply, held):
        await stream_reply(reply, held, self.agent, session=self.wrap(held), **self.options)

    async def start(self, *questions, **options):
        self.reply = self.replies.reply(uuid4().hex)
        await self.reply.start(append=questions, **options)
        return self.reply.id

    async def ask(self, *questions, crash_at=(), **options):
        id = await self.start(*questions, **options)
        for place in crash_at:
            await crash(await self.stalled_job(id, place))
        await self.job(id)
        return (await self.reply.read()).text

    async def texts(self):
        contents = [item["content"] for item in await self.session.get_items() if "role" in item]
        return [each if isinstance(each, str) else each[0]["text"] for each in contents]


async def test_the_manual_with_the_token_that_it_lists(closed):
    page = (REPOSITORY / "docs/agents/frameworks.md").read_text()
    token = token_for(closed, re.findall(r"--write '(.+?)'", page.partition("\n## ")[0]))
    names = framework_example("RaftdSession, stream_reply") | framework_example("RaftdSession, decide")

    async with AsyncClient(*closed.urls, token=token, authority=closed.authority, timeout=50) as client:
        desk = Desk(client, "ada")
        desk.agent.tools[0].needs_approval = True
        common = (client, "ada/chat")

        async def ask(id, *questions, truncate=None):
            await names["ask"](*common, id, *questions, truncate=truncate)
            await shown(RaftdSession(*common).replies().reply(id))

        async with working(names["work"](client, desk.agent)):
            for id, question in [("1", "one"), ("1", "one"), ("2", "two")]:
                await ask(id, question)
            await ask("3", "mail", truncate=2)
            (obsolete,) = await pending_approvals(client, "ada")
            await ask("4", truncate=3)
        (approval,) = await pending_approvals(client, "ada")
        assert await names["on_click"](*common, obsolete.call_id, True) is None
        reply, _ = [await names["on_click"](*common, approval.call_id, True) for _ in range(2)]
        assert (await client.queue("chat").stats()).waiting == 1
        async with working(names["work"](client, desk.agent)):
            assert (await shown(reply))[1]["status"] == "complete"
        assert await desk.texts() == ["one", "Re: one", "mail", "Re: tool"]


async def test_a_rerun_edits_once(client):
    desk, places = Desk(client), ["before the text", "before the answer", "after the run"]
    await desk.ask("one")
    await desk.start("two")
    await desk.start("three")
    desk.options = {"truncate": 3}
    await desk.ask("mail", crash_at=places)
    assert await desk.texts() == ["one", "Re: one", "two", "mail", "Re: tool"]
    for truncate, questions in [(0, ["mail"]), (1, [])]:
        desk.options = {"truncate": truncate}
        await desk.ask(*questions, crash_at=places)
        assert await desk.texts() == ["mail", "Re: tool"] and len(await desk.session.get_items()) == 4


async def test_a_stop_keeps_the_result_of_a_parallel_tool_encrypted(client):
    has_mailed = asyncio.Event()

    class Hooks(RunHooks):
        async def on_tool_end(self, *_):
            has_mailed.set()

    async def slow(input: str) -> None:
        await has_mailed.wait()
        await desk.reach("in the tool")

    desk = Desk(client, hooks=Hooks())
    desk.encrypt()
    desk.agent.tools.append(function_tool(slow))
    await crash(await desk.stalled_job(await desk.start("mail slow"), "in the tool"))
    logs = [await client.session(name).read() async for name in client.sessions(f"{desk.session.name}/@raftd/")]
    await desk.ask("And?", crash_at=["before the text"])
    assert "secret" not in str([logs, await desk.session.get_items()])
    outputs = sorted(item["output"] for item in desk.agent.model.calls[-1].input if "output" in item)
    assert outputs == ["The call was interrupted, and may or may not have been executed.", "secret receipt"]


def test_a_run_that_fails_while_it_is_cancelled_logs_no_unretrieved_exception(node, caplog):
    async def main():
        async def respond(_):
            try:
                await desk.reach("before the text")
            finally:
                await asyncio.sleep(0)
                raise ValueError("the run has failed")

        async with AsyncClient(node.url, timeout=50) as client, asyncio.timeout(2 * LONG):
            desk = Desk(client)
            desk.agent.model = ScriptedModel([ModelStep.respond(respond)])
            await crash(await desk.stalled_job(await desk.start("one"), "before the text"))

    asyncio.run(main())
    gc.collect()
    assert "never retrieved" not in caplog.text


async def test_a_cancelled_job_completes_the_record_of_a_result(client):
    send = client._transport.send

    async def cancel_at_the_result(step):
        if step.request.path.endswith("calls") and b"receipt" in (step.request.body or b""):
            job.cancel()
            await asyncio.wait([job], timeout=0.5)
        return await send(step)

    desk = Desk(client)
    client._transport.send = cancel_at_the_result
    job = asyncio.create_task(desk.job(await desk.start("mail")))
    await asyncio.wait([job])
    assert job.cancelled()
    await desk.ask("And?")
    assert [item["output"] for item in desk.agent.model.calls[-1].input if "output" in item] == ["secret receipt"]


@pytest.mark.parametrize("is_parallel", [False, True])
async def test_a_rejected_question_fails_only_its_reply(client, is_parallel):
    def check(context, agent, items):
        return GuardrailFunctionOutput(None, items[-1]["content"] == "bad")

    desk = Desk(client)
    desk.agent.input_guardrails = [InputGuardrail(check, run_in_parallel=is_parallel)]
    with pytest.raises(InputGuardrailTripwireTriggered):
        await desk.ask("bad", keep_partial=True)
    await desk.ask("good")
    assert await desk.texts() == ["bad", "good", "Re: good"]


async def test_a_blocked_answer_is_neither_shown_nor_kept(client):
    desk = Desk(client)
    desk.agent.output_guardrails = [OutputGuardrail(lambda *_: GuardrailFunctionOutput(None, True))]
    desk.agent.tool_use_behavior = "stop_on_first_tool"
    async with desk.replies.reply(await desk.start("mail")) as reply, desk.held() as held:
        for error in (OutputGuardrailTripwireTriggered, ReplyError):
            with pytest.raises(error):
                await desk.run(reply, held)
    assert (await desk.reply.read()).text == ""
    with pytest.raises(OutputGuardrailTripwireTriggered):
        await desk.ask("one", keep_partial=True)
    assert await desk.replies.pending() == [] and "receipt" not in str(await desk.session.get_items())


async def test_a_rerun_keeps_the_limits_of_the_run(client):
    desk = Desk(client, run_config=RunConfig(session_input_callback=lambda history, new: new), max_turns=2)
    await desk.ask("one")
    await desk.ask("mail", crash_at=["before the text", "before the answer"])
    assert [len(each.input) for each in desk.agent.model.calls] == [1, 1, 1, 3, 3]
    await crash(await desk.stalled_job(await desk.start("mail"), "before the answer"))
    desk.agent.model = ScriptedModel([[function_call("mail", {"input": ""}, call_id="again")]])
    with pytest.raises(MaxTurnsExceeded):
        await desk.job(desk.reply.id)


@pytest.mark.parametrize("place", ["before the answer", "after the run"])
async def test_a_run_continues_without_its_record(client, place):
    """Client 0.7 writes none."""
    desk = Desk(client)
    await crash(await desk.stalled_job(await desk.start("mail"), place))
    assert await client.delete_sessions(f"{desk.session.name}/@raftd/replies/@")
    await desk.job(desk.reply.id)
    assert (await desk.reply.read()).text == "Re: tool" and len(await desk.session.get_items()) == 4


async def test_a_reply_id_neither_reveals_nor_blocks_a_record(client):
    desk = Desk(client)
    await crash(await desk.stalled_job(await desk.start("mail"), "before the answer"))
    reply = desk.replies.reply("@progress")
    await reply.start()
    await reply.stop()
    assert (await shown(reply))[0] == [] and await desk.ask("one") == "Re: one"


async def test_answers_of_inner_agents_and_error_handlers(client):
    desk = Desk(client, inner=True, max_turns=1, error_handlers={"max_turns": lambda _: "I give up."})
    expert = Agent(name="expert", model=ScriptedModel([[assistant_message("It depends.")]]))
    desk.agent.tools.append(expert.as_tool("expert", "Knows."))
    assert await desk.ask("expert", crash_at=["after the run"]) == "It depends.\n\nI give up."


@pytest.mark.parametrize("is_guarded", [False, True])
async def test_a_rerun_after_a_handoff_keeps_the_context_and_skips_no_guardrail(client, is_guarded):
    class Context(RunContextWrapper):
        pass

    desk, seen = Desk(client, context=Context("mine"), run_config={"run_handoff_input_guardrails": True}), []
    successor = desk.agent.clone(instructions=lambda context, _: seen.append(context) or "")
    successor.input_guardrails = [InputGuardrail(lambda *_: GuardrailFunctionOutput(None, False))] * is_guarded
    model = ScriptedModel([[function_call("transfer_to_desk", {}, call_id="c1")]])
    desk.agent = Agent(name="front", handoffs=[successor], model=model)
    with pytest.raises(UserError) if is_guarded else nullcontext():
        assert await desk.ask("Go", crash_at=["before the answer"]) == "Re: tool"
    assert type(seen[-1]) is Context and seen[-1].context == "mine"


async def test_bad_questions_leave_the_conversation_usable(client):
    desk = Desk(client)
    for change in [{"role": "tool"}, {"sent": 1}, {"content": ["a"]}, {"content": [{"type": "text", "text": "a"}]}]:
        with pytest.raises(ValueError, match="question"):
            await desk.start({"role": "user", "content": "a"} | change)
    with pytest.raises(ValueError, match="no question"):
        await desk.ask()
    with pytest.raises(InvalidRequest):
        await desk.start("a" * 7_000_000)
    assert await desk.replies.pending() == []
    desk.encrypt()
    desk.wrap = lambda held: EncryptedSession(held.session_id, EncryptedSession(held.session_id, held, "a"), "b")
    id = await desk.start("a" * 6_000_000)
    with pytest.raises(InvalidRequest):
        await desk.job(id)
    assert await desk.ask("one") == "Re: one"


async def test_the_records_of_a_run_fit_a_low_append_size(shared_node, time_limit):
    async with AsyncClient(shared_node("--max-append-size=64KiB").url, timeout=50) as client:
        desk = Desk(client)
        desk.agent.tools = [function_tool(lambda input: "語" * 14_000, name_override="mail", strict_mode=False)]
        assert await desk.ask("mail") == "Re: tool"


async def test_a_feed_omits_the_records_of_a_run(client):
    desk = Desk(client, input="mail")
    async with client.feed(sessions=desk.session.name) as feed:
        await desk.ask()
        await desk.session.add_items([last := {"role": "user", "content": "Bye"}])
        async for change in feed:
            if isinstance(change, SessionAppend):
                assert change.session == desk.session.name
                if change.entry.data == last:
                    break


async def test_readers_learn_which_tools_have_failed(client):
    """The SDK marks a failure only by its text."""

    async def raises(input: str):
        raise KeyError

    async def hangs(input: str):
        await asyncio.Event().wait()

    async def mistyped(input: int):
        pass

    desk = Desk(client)
    desk.agent.tools += [function_tool(raises), function_tool(hangs, timeout=0.01), function_tool(mistyped)]
    await desk.ask("mail raises hangs mistyped")
    results = (await shown(desk.reply))[0][4:8]
    assert [each.get("is_error") for each in results] == [None, True, True, True]


async def test_a_stopped_text_is_discarded_with_its_popped_question(client):
    desk = Desk(client)
    for earlier in [], ["Again", "Re: Again"]:
        await desk.start("Go", keep_partial=True)
        with pytest.raises(KeyError):
            async with desk.reply as reply, desk.held() as held:
                desk.fail_at = "before the text"
                with pytest.raises(ConnectionError):
                    await desk.run(reply, held)
                await reply.write("Half")
                raise KeyError
        desk.fail_at = None
        await desk.session.pop_item()
        await desk.ask("Again")
        assert await desk.texts() == [*earlier, "Again", "Re: Again"]


@pytest.mark.parametrize("is_popped", [False, True])
async def test_a_stopped_text_is_kept_after_a_filtered_handoff(client, is_popped):
    desk = Desk(client)
    await desk.ask("Hi")
    turn = [assistant_message("One moment", item_id="a"), function_call("transfer_to_desk", {}, call_id="b")]
    successor = handoff(desk.agent, input_filter=remove_all_tools)
    front = Agent(name="front", handoffs=[successor], model=ScriptedModel([turn]))
    await desk.start("Go", keep_partial=True)
    with pytest.raises(KeyError):
        async with desk.reply as reply, desk.held() as held:
            desk.fail_at = "before the text"
            with pytest.raises(ConnectionError):
                await stream_reply(reply, held, front)
            await reply.write("\n\nHalf")
            raise KeyError
    desk.fail_at = None
    assert (await desk.session.get_items())[-1].get("role") == "assistant"
    for _ in range(2 * is_popped):
        await desk.session.pop_item()
    await desk.ask("Again")
    kept = [] if is_popped else ["Go", "One moment", "Half"]
    assert await desk.texts() == ["Hi", "Re: Hi", *kept, "Again", "Re: Again"]
