"""ADK runs in replies: what the generated agents do not check."""

import asyncio
import re
from contextlib import asynccontextmanager
from uuid import uuid4

import pytest
from google.adk.agents import LlmAgent, ParallelAgent, SequentialAgent
from google.adk.apps import App
from google.adk.artifacts import InMemoryArtifactService
from google.adk.code_executors import BaseCodeExecutor
from google.adk.code_executors.code_execution_utils import CodeExecutionResult
from google.adk.events import Event
from google.adk.plugins import BasePlugin
from google.adk.runners import Runner
from google.adk.tools import AgentTool, FunctionTool, LongRunningFunctionTool
from google.adk.workflow import START, RetryConfig, Workflow
from google.genai.types import Content, FunctionResponse, Part
from guide import REPOSITORY, framework_example, queue_rules, working
from raftd import AsyncClient, NotFound
from raftd.google_adk import RaftdSessionService, stream_reply
from replies import LONG, crash, shown, status_of, until_text

from .adk import CHAT, event, needs_adk_2_18, services, texts
from .generated_adk import Model, call, said
from .test_users import token_for

pytestmark = pytest.mark.filterwarnings("ignore::DeprecationWarning", "ignore:.*EXPERIMENTAL")

STALL = object()


def agent(*steps, name="agent", **options):
    """Its model takes each step once: a text, a call, an exception, or STALL after the token "Wait"."""
    remaining = list(steps)

    async def respond(request, stream):
        if isinstance(step := remaining.pop(0), Exception):
            raise step
        if step is STALL:
            yield said("Wait", partial=True)
            await asyncio.Event().wait()
        yield said(step)

    return LlmAgent(name=name, model=Model(respond=respond), **options)


class Chat:
    def __init__(self, service, root, plugins):
        self.service = service
        self.app = App(name="app", root_agent=root, plugins=plugins)

    async def start(self, *questions, **options):
        reply = self.service.replies(**CHAT).reply(uuid4().hex, lease_ttl=LONG)
        await reply.start(append=questions, **options)
        return reply

    async def job(self, reply, message=None, **options):
        async with reply, self.service.exclusive(**CHAT, lease_ttl=LONG) as held:
            runner = Runner(
                app=self.app, session_service=held, artifact_service=InMemoryArtifactService(), auto_create_session=True
            )
            await stream_reply(reply, runner, message, user_id="user", session_id="chat", **options)
        return (await shown(reply))[0]

    async def ask(self, message, **options):
        return await self.job(await self.start(), message, **options)

    async def stalled_job(self, reply, **options):
        job = asyncio.create_task(self.job(reply, **options))
        waiting = asyncio.create_task(until_text(reply, "Wait"))
        await next(asyncio.as_completed([job, waiting]))
        assert not job.done()
        return job

    async def ask_with_crash(self, **options):
        await crash(await self.stalled_job(reply := await self.start("Go")))
        return words(await self.job(reply, **options))

    async def session(self):
        return await self.service.get_session(**CHAT)


@asynccontextmanager
async def chat_with(node, root, *plugins):
    async with services(node.url) as (service, *_):
        yield Chat(service, root, list(plugins))


def words(parts):
    return " ".join(part for part in parts if isinstance(part, str)).split()


def response(activity, name, **values):
    part = Part(function_response=FunctionResponse(id=activity["call_id"], name=name, response=values))
    return Content(role="user", parts=[part])


def activity(parts, type):
    (found,) = [part for part in parts if isinstance(part, dict) and part["type"] == type]
    return found


def payments():
    paid = []

    def pay(amount: int):
        paid.append(amount)
        return "paid"

    return paid, FunctionTool(pay, require_confirmation=True)


async def test_start_takes_each_form_of_question(node):
    image = Content(role="user", parts=[Part(text="d"), Part.from_bytes(data=b"\xff\x00", mime_type="image/png")])
    async with chat_with(node, agent("Yes")) as chat:
        for bad in ["", 5, {}, {"role": "assistant", "content": "x"}, response({"call_id": "c"}, "tool")]:
            with pytest.raises(ValueError, match="a question"):
                await chat.start(bad)
        with pytest.raises(ValueError, match="has no question"):
            await chat.ask(None)
        await chat.start("a", {"role": "user", "content": "b"})
        await chat.job(await chat.start({"role": "user", "content": [{"type": "text", "text": "c"}]}, image), image)
        session = await chat.session()
        assert texts(session) == [*"abcd", "Yes"] and session.events[3].content == image


async def test_plugins_check_pending_questions(node):
    class Guard(BasePlugin):
        async def on_user_message_callback(self, *, invocation_context, user_message):
            assert (text := user_message.parts[0].text) != "bad"
            return Content(role="user", parts=[Part(text=text.upper())])

    async with chat_with(node, agent("Yes"), Guard("guard")) as chat:
        with pytest.raises(RuntimeError, match="guard"):
            await chat.job(await chat.start("a", "bad"))
        await chat.ask("b")
        assert texts(await chat.session()) == ["A", "B", "Yes"]


async def test_a_stopped_text_keeps_the_transfer(node):
    root = agent(call("transfer_to_agent", agent_name="clerk"), sub_agents=[agent(STALL, "Yes", name="clerk")])
    async with chat_with(node, root) as chat:
        job = await chat.stalled_job(reply := await chat.start("Go", keep_partial=True))
        await reply.stop()
        assert await status_of(job) == "stopped" and await chat.ask("Again") == ["Yes"]
        session = await chat.session()
        # ADK records the cancellation if the job notices the stop before its lease is released.
        session.events = [each for each in session.events if each.error_code != "INVOCATION_ABORTED"]
        assert texts(session)[-3:] == ["Wait", "Again", "Yes"]
        assert session.events[-3].custom_metadata["status"] == "stopped"


async def test_a_rewind_discards_a_stopped_text(node):
    async with chat_with(node, agent(STALL, "Yes")) as chat:
        job = await chat.stalled_job(reply := await chat.start("Go", keep_partial=True))
        await reply.stop()
        await status_of(job)
        turn = (await chat.session()).events[0].invocation_id
        runner = Runner(app=chat.app, session_service=chat.service)
        await runner.rewind_async(user_id="user", session_id="chat", rewind_before_invocation_id=turn)
        assert await chat.ask("Again") == ["Yes"] and "Wait" not in str((await chat.session()).events)


async def test_a_confirmation_covers_one_call_until_the_next_question(node):
    paid, pay = payments()
    async with chat_with(node, agent(call("pay", amount=5), call("pay", amount=5000), "Fine", tools=[pay])) as chat:
        first = activity(await chat.ask("Pay"), "approval")
        yes = response(first, "adk_request_confirmation", confirmed=True)
        second = activity(await chat.ask(yes), "approval")
        await chat.ask(yes)
        await chat.start("Stop that")
        late = response(second, "adk_request_confirmation", confirmed=True)
        with pytest.raises(NotFound, match="withdrawn"):
            await chat.ask(late)
        assert await chat.ask(None) == ["Fine"]
        with pytest.raises(NotFound, match="withdrawn"):
            await chat.ask(late)
        for each in first, second:
            assert await chat.service.replies(**CHAT).resume(each["call_id"]) is None
        assert first["name"] == "pay" and paid == [5]


async def test_a_confirmation_outlasts_a_question_that_the_job_was_given(node):
    paid, pay = payments()
    async with chat_with(node, agent(call("pay", amount=5), "Five", "Paid", tools=[pay])) as chat:
        (request,) = [each for each in await chat.ask("Pay") if each.get("name") == "adk_request_confirmation"]
        assert await chat.ask("How much?") == ["Five"]
        assert words(await chat.ask(response(request, request["name"], confirmed=True))) == ["Paid"] and paid == [5]


async def test_a_running_question_that_the_job_was_given_withdraws_a_click(node, monkeypatch):
    monkeypatch.setattr("raftd._adapters.replies.ENDING_SECONDS", 0.01)
    async with chat_with(node, agent(STALL)) as chat:
        job = await chat.stalled_job(await chat.start(), message="Where is my parcel?")
        assert await chat.service.replies(**CHAT).resume("call") is None
        await crash(job)


async def test_a_long_running_tool_outlasts_a_question(node):
    def export():
        pass

    async with chat_with(node, agent(call("export"), "Soon", "Done", tools=[LongRunningFunctionTool(export)])) as chat:
        pause = activity(await chat.ask("Export"), "interrupt")
        assert await chat.ask("When?") == ["Soon"]
        assert await chat.ask(response(pause, pause["name"], rows=3)) == ["Done"]


async def test_a_task_continues_after_a_question_and_a_crash(node):
    task = agent("Where?", STALL, call("finish_task", result="Oslo"), name="booker", mode="task")
    async with chat_with(node, agent(call("booker", request="x"), "Booked", sub_agents=[task])) as chat:
        assert words(await chat.ask("Book")) == ["Where?"]
        assert await chat.ask_with_crash() == ["Booked"]


@pytest.mark.parametrize("inner", [False, True])
async def test_inner_agents(node, inner):
    async def consult(tool_context):
        return await tool_context.run_node(agent("C", name="c"), "x")

    tools = [AgentTool(agent("A", name="a")), consult, AgentTool(agent("D", name="d"), skip_summarization=True)]
    calls = [call("a", request="x"), call("b", request="x"), call("consult"), call("d", request="x")]
    async with chat_with(
        node, agent(*calls, tools=tools, sub_agents=[agent("B", name="b", mode="single_turn")])
    ) as chat:
        assert words(await chat.ask("Go", inner=inner)) == list("ABCD" if inner else "D")


@pytest.mark.parametrize(
    ("options", "expected"),
    [({}, ["12", "Wait"]), ({"show_result": "always"}, ["12", "Wait 12"]), ({"show_result": "never"}, ["", "Wait"])],
)
async def test_a_result_appears_only_in_an_empty_reply(node, options, expected):
    def price(tool_context):
        tool_context.actions.skip_summarization = True
        return "12"

    for earlier, text in zip([[], [agent("Wait", name="first")]], expected, strict=True):
        root = SequentialAgent(name="all", sub_agents=[*earlier, agent(call("price"), tools=[price])])
        async with chat_with(node, root) as chat:
            assert words(await chat.ask("Go", **options)) == text.split()


async def test_a_rerun_tells_two_calls_of_a_subagent_apart(node):
    clerk = agent("one", "two", name="clerk", mode="single_turn")
    root = agent(call("clerk", request="1"), STALL, call("clerk", request="2"), "Done", sub_agents=[clerk])
    async with chat_with(node, root) as chat:
        assert await chat.ask_with_crash() == ["Done"]
        results = [each.response for event in (await chat.session()).events for each in event.get_function_responses()]
        assert results == [{"result": "one"}, {"result": "two"}]


async def test_a_rerun_of_a_workflow_skips_finished_nodes_and_failed_attempts(node):
    runs = []

    def prepare(ctx):
        runs.append("prepare")
        ctx.state["name"] = "Ada"

    def finish(name: str):
        return f"Bye {name}"

    retry = RetryConfig(max_attempts=2, initial_delay=0.001)
    writer = agent(OSError(), call("look"), STALL, "Hi", retry_config=retry)
    async with chat_with(node, Workflow(name="flow", edges=[(START, prepare, writer, finish)])) as chat:
        assert await chat.ask_with_crash(show_result="always") == ["Hi", "Bye", "Ada"] and runs == ["prepare"]


async def test_a_rerun_begins_with_the_earlier_state(node):
    def only_once(callback_context):
        return None if callback_context.state["user:stage"] == "new" else said("Skipped").content

    members = [agent("begun", name="a", output_key="user:stage"), agent(STALL, "Done", name="b")]
    async with chat_with(
        node, SequentialAgent(name="root", sub_agents=members, before_agent_callback=only_once)
    ) as chat:
        await chat.service.create_session(**CHAT, state={"user:stage": "new"})
        assert await chat.ask_with_crash() == ["begun", "Done"]


async def test_a_rerun_does_not_execute_code_again(node):
    runs = []

    class Executor(BaseCodeExecutor):
        def execute_code(self, invocation_context, code_execution_input):
            runs.append(code_execution_input.code)
            return CodeExecutionResult(stdout="2")

    async with chat_with(node, agent("So\n```python\n1+1\n```", STALL, "Two", code_executor=Executor())) as chat:
        assert await chat.ask_with_crash() == ["So", "Two"] and runs == ["1+1"]


async def test_a_rerun_continues_within_a_workflow_that_is_a_tool(node):
    flow = Workflow(name="flow", edges=[(START, agent("A", name="a"), agent(STALL, "B", name="b"))])
    async with chat_with(node, agent(call("flow", request="x"), "Done", tools=[flow])) as chat:
        await crash(await chat.stalled_job(reply := await chat.start("Go"), inner=True))
        assert words(await chat.job(reply)) == ["Done"]
        assert texts(await chat.session()) == ["Go", "call", "A", "B", "result", "Done"]


async def test_new_work_sees_the_state_of_a_parallel_branch(node):
    def add(tool_context):
        tool_context.state["sum"] = tool_context.state.get("sum", 0) + 1

    async def wait_for_the_other(callback_context):
        await has_ended.wait()

    has_ended = asyncio.Event()
    one = agent(*[call("add") for _ in range(5)], "A", name="a", tools=[add])
    one.after_agent_callback = lambda callback_context: has_ended.set()
    other = agent(STALL, call("add"), "B", name="b", tools=[add], before_agent_callback=wait_for_the_other)
    async with chat_with(node, ParallelAgent(name="root", sub_agents=[one, other])) as chat:
        assert await chat.ask_with_crash() == ["A", "B"] and (await chat.session()).state == {"sum": 6}


@needs_adk_2_18
@pytest.mark.parametrize("ending", ["rerun", "question"])
@pytest.mark.parametrize("fault", ["cancel", "kill"])
@pytest.mark.parametrize("place", ["tool", "model"])
async def test_a_result_that_a_cancellation_kept_outlasts_a_second_fault(node, place, fault, ending, monkeypatch):
    async def add(tool_context):
        added.append(tool_context.state.get("sum", 0) + 1)
        tool_context.state["sum"] = added[-1]
        return "added"

    async def wait():
        if stalls.pop(0):
            has_stalled.set()
            await asyncio.Event().wait()

    async def respond(request, stream):
        responses = [part.function_response for each in request.contents for part in each.parts]
        results[:] = [each.response for each in responses if each and each.name == "add"]
        if results:
            await wait()
        yield said("Done") if results else said(call("add"), call("wait"))

    async def dead(*_):
        raise ConnectionError

    added, results, has_stalled = [], [], asyncio.Event()
    stalls = [True, place == "tool", *[True] * (place == "model"), False, False]
    async with chat_with(node, LlmAgent(name="agent", model=Model(respond=respond), tools=[add, wait])) as chat:
        reply = await chat.start("Go")
        for each in "cancel", fault:
            job = asyncio.create_task(chat.job(reply))
            await has_stalled.wait()
            has_stalled.clear()
            # A request lets the other call finish.
            await chat.session()
            with monkeypatch.context() as patch:
                if each == "kill":
                    patch.setattr(RaftdSessionService, "append_event", dead)
                await crash(job)
        assert words(await chat.job(reply if ending == "rerun" else await chat.start("Again"))) == ["Done"]
        session = await chat.session()
        assert (added, results, session.state) == ([1], [{"result": "added"}], {"sum": 1})
        assert ending == "question" or texts(session) == ["Go", "call", "result", "Done"]


async def test_a_reply_of_release_0_7_continues(node):
    root = SequentialAgent(name="root", sub_agents=[agent(name="a"), agent("Two", name="b")])
    async with chat_with(node, root) as chat:
        reply = await chat.start()
        await chat.service._conversations.client.session(reply.name).write(set={"mark": 0})
        stored = [event("Go"), Event(author="a", content=said("One").content)]
        await chat.service.append_events(await chat.service.create_session(**CHAT), stored)
        assert await chat.job(reply, "Go") == ["One\n\nTwo"] and texts(await chat.session()) == ["Go", "One", "Two"]


async def test_the_manual_with_its_token_rules(closed):
    section = (REPOSITORY / "docs/agents/frameworks.md").read_text().split("## Google ADK")[1].split("\n## ")[0]
    token = token_for(closed, re.findall(r"`((?:sessions|leases|kv)/\S+)`", section) + queue_rules())
    example = framework_example("raftd.google_adk")
    paid, pay = payments()
    root = agent(call("pay", amount=5), "Paid", tools=[pay], output_key="user:last")
    async with AsyncClient(*closed.urls, token=token, authority=closed.authority, timeout=50) as client:
        sessions = RaftdSessionService(client)
        replies = sessions.replies(app_name="shop", user_id="ada", session_id="chat")
        common = (client.queue("chat"), sessions, {"app_name": "shop", "user_id": "ada", "session_id": "chat"})
        async with working(example["work"](*common[:2], root)):
            await example["ask"](*common, "r1", "Pay")
            click = (*common, activity((await shown(replies.reply("r1")))[0], "approval")["call_id"], True)
            reply = await example["on_click"](*click)
            await example["on_click"](*click)
            assert (await shown(reply))[1]["status"] == "complete" and (await reply.read()).text == "Paid"
            assert await example["on_click"](*click) is None and paid == [5]


async def test_a_subclass_gets_the_session_and_may_change_what_the_model_sees(node):
    class Redacting(RaftdSessionService):
        async def append_event(self, session, new):
            seen.append((session.state["tenant"], len(session.events)))
            content = event(self.mask()).content if new.content.parts[0].text == "secret" else new.content
            return await super().append_event(session, new.model_copy(update={"content": content}))

        def mask(self):
            return "redacted"

    def spy(callback_context, llm_request):
        prompts.extend(each.parts[0].text for each in llm_request.contents)
        assert callback_context._invocation_context.session_service.mask()

    seen, prompts = [], []
    async with AsyncClient(node.url, timeout=50) as client:
        chat = Chat(Redacting(client, prefix=f"{uuid4()}/"), agent("Yes", before_model_callback=spy), [])
        await chat.service.create_session(**CHAT, state={"tenant": "acme"})
        await chat.job(await chat.start("secret"), "Go")
        assert prompts == ["redacted", "Go"] and texts(await chat.session()) == [*prompts, "Yes"]
        assert seen == [("acme", count) for count in range(3)]


async def test_a_tool_may_append_through_the_held_service(node):
    async def note(tool_context):
        await held.append_event(tool_context.session, Event(author="system", state={"step": 1}))

    async with chat_with(node, agent(call("note"), "Done", tools=[note])) as chat:
        async with await chat.start() as reply, chat.service.exclusive(**CHAT) as held:
            runner = Runner(app=chat.app, session_service=held, auto_create_session=True)
            await stream_reply(reply, runner, "Go", user_id="user", session_id="chat")
        assert (await reply.read()).text == "Done" and (await chat.session()).state == {"step": 1}
