"""The runs of the Claude Agent SDK in replies: what the generated agents do not cover."""

import asyncio
import re
from contextlib import asynccontextmanager, nullcontext
from dataclasses import replace
from unittest.mock import patch
from uuid import uuid4

import claude_agent_sdk as claude
import pytest
from claude_agent_sdk._internal.transport.subprocess_cli import SubprocessCLITransport
from generated_replies import FOLLOW_UP, GREETING, QUESTION, World, texts_of
from guide import REPOSITORY, framework_example, queue_rules, working
from raftd import AsyncClient, ReplyError
from raftd.claude_agent import RaftdSessionStore, stream_reply
from raftd.claude_agent._transcript import public_items
from replies import LONG, crash, shown, status_of, until_text

from . import harness
from .claude_api import OVERLOADED, count_answers, mock_api
from .generated_claude import RESUME, ClaudeChat, Plan

client = harness.client
pytestmark = pytest.mark.usefixtures("claude_home")


class Agent(ClaudeChat):
    def __init__(self, client, *rounds, ending="plain", **overrides):
        super().__init__(0, World(), client, Plan(list(rounds), ending=ending))
        self.overrides = overrides

    @asynccontextmanager
    async def options(self, **more):
        async with super().options(**more) as options:
            yield replace(options, **self.overrides)

    async def ask(self, input, **options):
        return await self.finish(await self.start(input, False), input, **options)

    async def finish(self, reply, input=QUESTION, **options):
        """Returns the texts, and the types of the activities."""
        self.result = await asyncio.wait_for(self.job(self.client, reply.id, input, **options), LONG)
        parts, _ = await shown(reply)
        return texts_of(parts), [each["type"] for each in parts if isinstance(each, dict)]

    async def stalled(self, step, input=QUESTION, job=None):
        """Returns a reply and its job, which waits at this step."""
        has_stalled = asyncio.Event()

        async def stall(label):
            if label == step and not has_stalled.is_set():
                has_stalled.set()
                await asyncio.Event().wait()

        self.world.step = stall
        reply = await self.start(input, True)
        task = asyncio.create_task((job or self.job)(self.client, reply.id, input))
        await asyncio.wait_for(has_stalled.wait(), LONG)
        return reply, task

    async def until_stored(self, name):
        async with asyncio.timeout(LONG):
            while name not in await self.stored_results():
                await asyncio.sleep(0.05)


def hook(event, output):
    async def respond(*_):
        return output

    return {event: [claude.HookMatcher(hooks=[respond])]}


@pytest.mark.parametrize("ending", ["plain", "structured"])
async def test_a_rerun_shows_a_stored_turn_without_the_cli(client, ending):
    agent = Agent(client, ["plain"], ending=ending)

    async def job(_, id, input):
        async with agent.options() as options, agent.replies().reply(id, lease_ttl=LONG) as reply:
            async with agent.store.exclusive(agent.key, lease_ttl=LONG) as held:
                assert isinstance(await stream_reply(reply, held, agent.key, input, options), claude.ResultMessage)
            await agent.world.step("after the run")

    reply, task = await agent.stalled("after the run", job=job)
    await crash(task)
    agent.overrides = {"cli_path": "./missing"}
    texts, _ = await agent.finish(reply, show_result="always")
    assert texts == ["Round 0.", "All done." if ending == "plain" else '{"done":true}']
    id = next(each["id"] for each in await agent.stored_blocks() if "id" in each)
    activity = [
        {"type": "tool_call", "name": "mcp__shop__plain", "call_id": id},
        {"type": "tool_result", "call_id": id},
    ]
    assert (await shown(reply))[0][1:3] == activity and agent.result is None


@pytest.mark.parametrize("step", ["before plain_0_0", "All"])
async def test_a_reply_that_release_0_7_has_interrupted_continues(client, step):
    agent = Agent(client, ["plain"])
    agent.plan.passes_question = True

    async def job(_, id, input):
        async with agent.options() as options, agent.replies().reply(id, lease_ttl=LONG) as reply:
            await reply._writer._set({"mark": 0})
            async with claude.ClaudeSDKClient(
                replace(options, session_store=agent.store, session_id=agent.name)
            ) as cli:
                await cli.query(QUESTION)
                try:
                    await asyncio.Event().wait()
                finally:
                    await cli.interrupt()
                    assert [each async for each in cli.receive_response()]

    reply, task = await agent.stalled(step, None, job)
    await crash(task)
    assert await agent.finish(reply) == (["Round 0.", "All done."], ["tool_call", "tool_result"])
    assert agent.world.tools == ["plain_0_0"] and [role for role, _ in await agent.history()].count("user") == 1


@pytest.mark.parametrize("exits_first", [False, True])
async def test_a_first_turn_ignores_and_keeps_a_file_of_another_program(client, claude_home, monkeypatch, exits_first):
    """The CLI rejects the session's id, and may exit before the SDK has written to it."""
    write = SubprocessCLITransport.write

    async def write_after_exit(transport, data):
        if transport._options.session_id:
            await transport._process.wait()
        await write(transport, data)

    agent = Agent(client)
    await agent.run_alone(GREETING)
    await agent.store.delete(agent.key)
    if exits_first:
        monkeypatch.setattr(SubprocessCLITransport, "write", write_after_exit)
    assert await agent.ask(QUESTION) == (["All done."], []) and GREETING not in agent.world.prompts[-1]
    assert files_with(GREETING, claude_home) and not files_with(f'"{QUESTION}"', claude_home)


def files_with(text, folder):
    return [each for each in folder.rglob("*") if each.is_file() and text.encode() in each.read_bytes()]


@pytest.mark.parametrize("fault", [None, "stop", "kill"])
async def test_a_first_turn_leaves_nothing_on_the_worker(client, claude_home, fault):
    agent = Agent(client, ["subagent"])
    if fault is None:
        await agent.ask(QUESTION)
    elif fault == "stop":
        reply, job = await agent.stalled("All")
        await reply.stop()
        assert await status_of(job) == "stopped"
    else:
        with patch("raftd.claude_agent._streaming.removing_local_copy", lambda *_: nullcontext()):
            reply, job = await agent.stalled("All")
            await crash(job)
        assert files_with(f'"{QUESTION}"', claude_home)
        await agent.finish(reply)
    assert not files_with(f'"{QUESTION}"', claude_home) + files_with("secret", claude_home)


async def test_a_structured_output_is_not_shown_after_a_text(client):
    agent = Agent(client, ["plain"], ending="structured")
    assert (await agent.ask(QUESTION))[0] == ["Round 0."] and agent.result.structured_output == {"done": True}


async def test_a_structured_output_is_private_by_default(client):
    agent = Agent(client, ending="structured")
    reply = await agent.start(QUESTION, False)
    async with agent.options() as options, reply, agent.store.exclusive(agent.key, lease_ttl=LONG) as held:
        result = await stream_reply(reply, held, agent.key, options=options)
    assert result.structured_output == {"done": True} and (await reply.read()).text == ""


async def test_a_stop_keeps_the_results_and_text_that_readers_have_seen(client):
    agent = Agent(client, ["plain"])
    reply, job = await agent.stalled("All")
    await until_text(reply, "All")
    await reply.stop()
    assert await status_of(job) == "stopped" and await agent.ask(FOLLOW_UP) == (["Noted."], [])
    assert [agent.world.prompts[-1].count(each) for each in ("Round 0.", "result of plain_0_0", "'All'")] == [1, 1, 1]


async def test_a_rerun_ends_where_a_hook_ends_the_turn(client):
    agent = Agent(client, ["plain"], ["plain"], hooks=hook("PostToolUse", {"continue_": False}))
    reply, job = await agent.stalled("before plain_0_0")
    await crash(job)
    assert (await agent.finish(reply))[0] == ["Round 0."] and agent.world.tools == ["plain_0_0"]


async def test_a_rerun_gives_a_structured_answer_once(client):
    async def stall(*_):
        await agent.world.step("hook")
        return {}

    agent = Agent(client, ending="structured", hooks={"PreToolUse": [claude.HookMatcher(hooks=[stall])]})
    reply, job = await agent.stalled("hook")
    while "StructuredOutput" not in str(await agent.stored_blocks()):
        await asyncio.sleep(0.05)
    await crash(job)
    assert await agent.finish(reply) == (['{"done":true}'], ["tool_call", "tool_result"])


@pytest.mark.parametrize("is_in_start", [True, False])
async def test_only_a_question_in_start_withdraws_a_deferred_call(client, is_in_start):
    agent = Agent(client, ["deferred"])
    agent.plan.passes_question = True
    assert await agent.ask(QUESTION) == (["Round 0."], ["tool_call", "approval"])
    assert await agent.ask(RESUME) == ([], ["approval"]) and agent.result.deferred_tool_use
    await agent.decide()
    call = agent.result.deferred_tool_use.id
    reply = await agent.start(FOLLOW_UP if is_in_start else None, False)
    assert (await agent.finish(reply, FOLLOW_UP))[0] == ["Noted."]
    assert agent.world.tools == ([] if is_in_start else ["deferred_0_0"])
    assert await agent.replies().resume(call) is None
    with pytest.raises(ValueError, match="no question"):
        await agent.ask(RESUME)


async def test_the_manual_decides_a_deferred_call_once(client):
    def options_for(decisions):
        assert decisions == {call: True}
        return options

    example, queue = framework_example("raftd.claude_agent"), client.queue(uuid4().hex)
    agent = Agent(client, ["deferred"])
    await agent.ask(QUESTION)
    click = (queue, agent.store, agent.key, call := agent.result.deferred_tool_use.id, True)
    reply, _ = [await example["on_click"](*click) for _ in range(2)]
    assert (await queue.stats()).waiting == 1
    await agent.decide()
    async with agent.options() as options, working(example["work"](queue, agent.store, options_for)):
        await shown(reply)
    assert (await reply.read()).text == "All done."
    assert await example["on_click"](*click) is None and agent.world.tools == ["deferred_0_0"]


async def test_a_rerun_shows_a_subagent_once_and_gives_it_its_results(client):
    agent = Agent(client, ["subagent"])
    reply, job = await agent.stalled(report := "secret within_subagent_0_0")
    await agent.until_stored("within_subagent_0_0")
    await crash(job)
    texts, activities = await agent.finish(reply, inner=True)
    assert texts == ["Round 0.", report, "All done."] and activities == ["tool_call"] * 2 + ["tool_result"] * 2
    assert agent.world.tools == ["within_subagent_0_0"]


@pytest.mark.parametrize("fault", ["crash", "stop"])
async def test_the_model_is_told_of_a_lost_background_subagent(client, fault):
    agent = Agent(client, ["background"], wait_for_background_agents=True)
    reply, job = await agent.stalled("secret within_background_0_0")
    await agent.until_stored("within_background_0_0")
    await until_text(reply, "All done.")
    if fault == "crash":
        await crash(job)
        assert (await agent.finish(reply))[0][-1] == "All done."
    else:
        await reply.stop()
        agent.overrides = {}
        assert await status_of(job) == "stopped" and await agent.ask(FOLLOW_UP) == (["Noted."], [])
    assert "result of within_background_0_0" in agent.world.prompts[-1]
    assert "result of" not in str(await agent.history())


async def test_turns_without_an_answer_leave_the_chat_usable(client):
    agent = Agent(client, ["plain"], ["plain"], hooks=hook("UserPromptSubmit", {"decision": "block", "reason": "no"}))
    assert await agent.ask(GREETING) == ([], []) and not await agent.replies().pending()
    agent.overrides = {"max_turns": 1}
    with pytest.raises(ReplyError, match="the agent failed"):
        await agent.ask(QUESTION)
    agent.plan.passes_question = True
    assert "cost" in (await agent.ask("/cost"))[0][0]
    assert await agent.ask("/compact") == ([], [])
    assert await agent.ask(FOLLOW_UP) == (["Noted."], [])


@pytest.mark.extended
async def test_an_outage_of_the_api_is_retried_by_the_queue_and_by_an_operator(client, monkeypatch):
    async def model(request):
        return [OVERLOADED] if is_down and "result of" in str(request) else await healthy(request)

    async def handle(job):
        attempts.append(job.attempt)
        await agent.job(client, job.reply_id, QUESTION)

    monkeypatch.setenv("CLAUDE_CODE_MAX_RETRIES", "0")
    agent, attempts, is_down = Agent(client, ["plain"]), [], True
    healthy, agent.model = agent.model, model
    queue, reply = client.queue(agent.name), agent.replies().reply("r")
    await reply.start(append=[QUESTION], job=queue.job(None), keep_partial=True)
    await queue.work(handle, until_empty=True, attempts=2, backoff=0, lease_ttl=LONG)
    assert (await shown(reply))[1] == {"status": "failed", "reason": "ConnectionError"} and attempts == [1, 2]
    await client.session(reply.name).delete()
    is_down = False
    assert [await job.retry() async for job in queue.failed()] == [True]
    await queue.work(handle, until_empty=True, attempts=1, lease_ttl=LONG)
    assert texts_of((await shown(reply))[0]) == ["Round 0.", "All done."] and agent.world.tools == ["plain_0_0"]
    said = [text for role, text in await agent.history() if role != "tool"]
    assert said == [QUESTION, "Round 0.", "All done."] and not await agent.replies().pending()


async def test_no_tool_runs_if_its_call_cannot_be_stored(client, monkeypatch):
    async def append(store, key, entries, append=RaftdSessionStore.append):
        if "plain_0_0" in str(entries):
            raise ConnectionError
        await append(store, key, entries)

    monkeypatch.setattr(RaftdSessionStore, "append", append)
    agent = Agent(client, ["plain"])
    with pytest.raises(ReplyError, match="not stored"):
        await agent.ask(QUESTION)
    assert not agent.world.tools


async def test_start_takes_only_what_the_model_accepts(client):
    agent = Agent(client)
    message = {"role": "user", "content": [{"type": "text", "text": GREETING}]}
    result = claude.UserMessage([claude.ToolResultBlock("c1")])
    for wrong in (" ", 1, result, message | {"role": "system"}, message | {"content": [{"type": "image"}]}):
        with pytest.raises(ValueError, match="a question must"):
            await agent.replies().reply("r1").start(append=[wrong])
    forms = [GREETING, message, {"type": "user", "message": message}, claude.UserMessage([claude.TextBlock(GREETING)])]
    await (reply := agent.replies().reply("r1")).start(append=forms)
    assert await agent.finish(reply) == (["Noted."], []) and agent.world.prompts[-1].count(GREETING) == 4


async def test_options_that_name_another_session_or_store_are_rejected(client):
    for name, value in dict(resume="other", session_id="other", session_store=claude.InMemorySessionStore()).items():
        with pytest.raises(ValueError, match=f"options.{name}"):
            await Agent(client, **{name: value}).ask(GREETING)


def test_a_citation_does_not_split_a_message():
    blocks = [{"text": "It is "}, {"text": "cold", "citations": [{}]}, {"text": "."}]
    entries = [{"type": "assistant", "message": {"id": "m", "content": [{"type": "text"} | each]}} for each in blocks]
    assert public_items(entries, {}) == ["It is cold."]


async def test_the_manual_with_its_token_rules_and_deletion(closed):
    section = (REPOSITORY / "docs/agents/frameworks.md").read_text().split("## Claude Agent SDK")[1].split("\n## ")[0]
    key = {"project_key": claude.project_key_for_directory(), "session_id": str(uuid4())}
    rules = [each.replace("PROJECT", key["project_key"]) for each in re.findall(r"`(\w+/\S+\*)`", section)]
    token = closed.token("create", f"t{uuid4().hex}", *(f"--write={rule}" for rule in rules + queue_rules()))
    example = framework_example("raftd.claude_agent")

    client = AsyncClient(*closed.urls, token=token, authority=closed.authority, timeout=50)
    async with client, mock_api(count_answers) as env:
        store = RaftdSessionStore(client)
        user, replies = store.user(key["project_key"]), store.replies(key)
        queue, options = client.queue("chat"), claude.ClaudeAgentOptions(env=env, tools=[])
        assert rules == user.token_rules
        for delete in (lambda: store.delete(key), user.delete):
            await example["ask"](queue, store, key, "r1", GREETING)
            async with working(example["work"](queue, store, lambda _: options)):
                await shown(replies.reply("r1"))
            assert (await replies.reply("r1").read()).text == "I remember 0 answers."
            await example["ask"](queue, store, key, "r2", FOLLOW_UP)
            assert (await replies.current_reply()).id == "r2" and await replies.reply("r2").stop()
            assert len((await user.conversations()).conversations) == 1 and await store.list_subkeys(key) == []
            await delete()
            assert await client.delete_sessions(user._layout.logs) == 0


@pytest.mark.parametrize("is_stream", [False, True])
async def test_a_prompt_may_be_empty_or_a_stream(client, is_stream):
    async def stream():
        yield {"type": "user", "message": {"role": "user", "content": [{"type": "text", "text": "Hi"}]}}

    store = RaftdSessionStore(client)
    key = {"project_key": claude.project_key_for_directory(None), "session_id": str(uuid4())}
    await (reply := store.replies(key).reply("r1", lease_ttl=LONG)).start()
    async with mock_api(count_answers) as env, reply, store.exclusive(key, lease_ttl=LONG) as held:
        await stream_reply(reply, held, key, stream() if is_stream else "", claude.ClaudeAgentOptions(env=env))
    assert (await reply.read()).text == "I remember 0 answers."


async def test_a_session_continues_in_another_directory(client):
    agent = Agent(client, ["subagent"])
    agent.plan.moves = True
    await agent.ask(QUESTION)
    await agent.ask(FOLLOW_UP)
    assert "All done." in agent.world.prompts[-1] and await agent.stored_results() == {"within_subagent_0_0"}
