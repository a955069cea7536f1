"""The runs of the OpenAI and ADK frameworks in replies."""

import asyncio
from uuid import uuid4

import pytest
from agents import Agent, function_tool
from agents.testing import ModelStep, ScriptedModel, assistant_message, function_call
from framework_replies import CHECKS, INSTRUCTIONS, QUESTION, Framework
from generated_retries import check_retries
from google.adk.agents import LlmAgent, SequentialAgent
from google.adk.models.base_llm import BaseLlm
from google.adk.models.llm_response import LlmResponse
from google.adk.runners import Runner
from google.genai.types import Content, Part
from raftd import AsyncClient, google_adk, openai_agents
from replies import LONG, crash, status_of

from .test_users import token_for


class OpenAI(Framework):
    def __init__(self, client, user=None):
        super().__init__(client, user)
        self.session = openai_agents.RaftdSession(client, f"{self.user}/chat")
        self.replies = self.session.replies()
        self.data = self.session.user(client, self.user)
        self.delete = self.session.clear_session

    def held(self, owner=None):
        return self.session.exclusive(owner=owner)

    async def run(self, reply, held):
        framework = self

        class Model(ScriptedModel):
            async def stream_response(self, *arguments, **options):
                async for event in super().stream_response(*arguments, **options):
                    if event.type == "response.completed" and len(event.response.output) == 2:
                        await framework.reach("before the tool")
                    yield event

        async def respond(call):
            kinds = [item.get("type") for item in call.input]
            assert kinds.count("function_call") == kinds.count("function_call_output")
            if call.input[-1].get("type") == "function_call_output":
                await self.reach("before the answer")
                return ModelStep(output=[assistant_message("Sent.", item_id=uuid4().hex)])
            await self.reach("before the text")
            text = assistant_message("Checking. ", item_id=uuid4().hex)
            return ModelStep(output=[text, function_call("send_mail", {}, call_id=uuid4().hex)])

        @function_tool
        async def send_mail() -> str:
            await self.reach("in the tool")
            self.mails += 1
            return INSTRUCTIONS

        agent = Agent(
            name="a", instructions=INSTRUCTIONS, tools=[send_mail], model=Model([ModelStep.respond(respond)] * 2)
        )
        await openai_agents.stream_reply(reply, held, agent, QUESTION)

    async def texts(self):
        contents = [item["content"] for item in await self.session.get_items() if "role" in item]
        return [content if isinstance(content, str) else content[0]["text"] for content in contents]


class Llm(BaseLlm):
    model: str = "scripted"
    reach: object

    async def generate_content_async(self, llm_request, stream=False):
        def said(*parts, partial=False):
            return LlmResponse(content=Content(role="model", parts=list(parts)), partial=partial)

        parts = [part for content in llm_request.contents for part in content.parts]
        assert sum(bool(part.function_call) - bool(part.function_response) for part in parts) == 0
        if llm_request.contents[-1].parts[0].function_response:
            await self.reach("before the answer")
            yield said(Part(text="Sent."))
            return
        await self.reach("before the text")
        yield said(Part(text=INSTRUCTIONS, thought=True), Part(text="Check"), partial=True)
        yield said(Part(text="ing. "), partial=True)
        await self.reach("before the tool")
        yield said(Part(text="Checking. "), Part.from_function_call(name="send_mail", args={}))


class ADK(Framework):
    def __init__(self, client, user=None):
        super().__init__(client, user)
        self.service = google_adk.RaftdSessionService(client)
        self.ids = {"user_id": self.user, "session_id": "chat"}
        self.replies = self.service.replies(app_name="app", **self.ids)
        self.data = self.service.user(app_name="app", user_id=self.user)
        self.root = lambda agent: agent

    def held(self, owner=None):
        return self.service.exclusive(app_name="app", **self.ids, owner=owner)

    async def run(self, reply, held):
        async def send_mail() -> str:
            await self.reach("in the tool")
            self.mails += 1
            return INSTRUCTIONS

        agent = self.root(LlmAgent(name="a", instruction=INSTRUCTIONS, tools=[send_mail], model=Llm(reach=self.reach)))
        runner = Runner(app_name="app", agent=agent, session_service=held, auto_create_session=True)
        await google_adk.stream_reply(reply, runner, QUESTION, **self.ids)

    async def delete(self):
        assert len((await self.service.list_sessions(app_name="app", user_id=self.user)).sessions) == 1
        await self.service.delete_session(app_name="app", **self.ids)

    async def texts(self):
        session = await self.service.get_session(app_name="app", **self.ids)
        return [part.text for event in session.events if event.content for part in event.content.parts if part.text]


@pytest.mark.parametrize("check", CHECKS)
@pytest.mark.parametrize("framework", [OpenAI, ADK])
async def test_a_run(client, framework, check):
    await check(framework(client))


@pytest.mark.extended
@pytest.mark.parametrize("count", [15, pytest.param(200, marks=pytest.mark.nightly(job="replies"))])
@pytest.mark.parametrize("framework", [OpenAI, ADK])
def test_generated_retries(node, seed, framework, count):
    check_retries(framework, node.url, seed, count)


async def test_a_stop_between_two_tokens_cancels_an_openai_run(client):
    """The SDK cancels a run by itself only while its consumer waits for an event."""
    openai = OpenAI(client)
    reply = openai.replies.reply("r1")

    async def stop(_):
        await reply.stop()
        await asyncio.Event().wait()

    async def job():
        async with reply, openai.held() as held:
            reply._writer.write = stop
            await openai.run(reply, held)

    openai.stall_at = "before the tool"
    await reply.start()
    assert await status_of(job()) == "stopped" and openai.mails == 0


@pytest.mark.filterwarnings("ignore::DeprecationWarning")
async def test_adk_continues_a_sequential_agent(client):
    adk = ADK(client)
    adk.root = lambda agent: SequentialAgent(name="root", sub_agents=[agent])
    await crash(await adk.stalled_job("r1", "before the answer"))
    await adk.job("r1")
    assert await adk.texts() == [QUESTION, "Checking. ", "Sent."]


@pytest.mark.parametrize(("code", "status"), [("RESOURCE_EXHAUSTED", "complete"), ("SAFETY", "failed")])
async def test_a_queue_retries_an_outage_that_adk_reports_as_an_event(client, code, status):
    class Unreliable(Llm):
        async def generate_content_async(self, llm_request, stream=False):
            if errors:
                yield LlmResponse(error_code=errors.pop(), error_message=INSTRUCTIONS)
                return
            async for response in super().generate_content_async(llm_request, stream):
                yield response

    errors = [code] * 2
    adk = ADK(client)
    adk.root = lambda agent: agent.model_copy(update={"model": Unreliable(reach=adk.reach)})
    queue, reply = client.queue(adk.user), adk.replies.reply("r")
    await reply.start(job=queue.job(None))
    await queue.work(lambda job: adk.job(job.reply_id), until_empty=True, backoff=0, lease_ttl=LONG)
    assert (await reply.read()).status == status
    assert await adk.texts() == [QUESTION, "Checking. ", "Sent."][: 3 if status == "complete" else 1]


@pytest.mark.nightly(job="replies")
@pytest.mark.parametrize("kind", [OpenAI, ADK])
async def test_replies_fit_the_token_and_are_deleted_with_the_conversation(closed, kind):
    def client_with(rules):
        return AsyncClient(*closed.urls, token=token_for(closed, rules), authority=closed.authority, timeout=50)

    arguments = (uuid4().hex,)
    async with client_with(kind(AsyncClient(*closed.urls), *arguments).data.token_rules) as own:
        framework = kind(own, *arguments)
        for delete in (framework.delete, framework.data.delete):
            await framework.replies.reply("r1").start()
            await framework.job("r1")
            await framework.replies.reply("r2").start()
            assert (await framework.replies.current_reply()).id == "r2"
            assert await framework.replies.reply("r2").stop()
            assert len((await framework.data.conversations()).conversations) == 1
            await delete()
            assert await own.delete_sessions(framework.data._layout.logs) == 0
