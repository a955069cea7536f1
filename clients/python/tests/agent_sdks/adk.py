"""What the tests of the ADK adapter share."""

from collections.abc import Awaitable, Callable
from contextlib import asynccontextmanager
from uuid import uuid4

import pytest
from google.adk import __version__
from google.adk.agents import LlmAgent
from google.adk.events import Event, EventActions
from google.adk.models.base_llm import BaseLlm
from google.adk.models.llm_response import LlmResponse
from google.adk.runners import Runner
from google.genai.types import Content, Part
from packaging.version import Version
from raftd import AsyncClient
from raftd.google_adk import RaftdSessionService
from virtual import hastened

USER = {"app_name": "app", "user_id": "user"}
CHAT = USER | {"session_id": "chat"}

needs_adk_2_18 = pytest.mark.skipif(Version(__version__) < Version("2.18"), reason="needs google-adk 2.18")


@asynccontextmanager
async def services(*urls, is_hastened=False, **options):
    """Yields two services, as two workers have them, on a new prefix; then the log of CHAT."""
    prefix = f"{uuid4()}/"
    client = AsyncClient(*urls, timeout=50)
    async with hastened(client) if is_hastened else client:
        first, second = (RaftdSessionService(client, prefix=prefix, **options) for _ in range(2))
        yield first, second, client.session(f"{prefix}app/user/chat")


def event(text, **state):
    content = Content(role="user", parts=[Part(text=text)])
    return Event(author="user", content=content, actions=EventActions(state_delta=state))


def texts(session):
    """A word for each event."""
    parts = [each.content.parts[0] for each in session.events]
    return [part.text or ("call" if part.function_call else "result") for part in parts]


class ScriptedLlm(BaseLlm):
    """Calls the tool once for each question, then says how many questions it was shown."""

    model: str = "scripted"
    before_reply: Callable[[], Awaitable[object]] | None = None

    async def generate_content_async(self, llm_request, stream=False):
        if llm_request.contents[-1].parts[0].function_response is None:
            part = Part.from_function_call(name="count", args={})
        else:
            if self.before_reply:
                await self.before_reply()
            questions = sum(each.role == "user" and bool(each.parts[0].text) for each in llm_request.contents)
            part = Part(text=f"reply {questions}")
        yield LlmResponse(content=Content(role="model", parts=[part]))


def count(tool_context):
    """Counts its calls in each scope of the state."""
    for name in ("calls", "user:calls", "app:calls", "temp:calls"):
        tool_context.state[name] = tool_context.state.get(name, 0) + 1
    return {"done": True}


async def ask(service, question, before_reply=None, session_id="chat"):
    """One turn under ADK's Runner."""
    agent = LlmAgent(name="agent", model=ScriptedLlm(before_reply=before_reply), tools=[count])
    runner = Runner(app_name="app", agent=agent, session_service=service, auto_create_session=True)
    message = Content(role="user", parts=[Part(text=question)])
    async for _ in runner.run_async(user_id="user", session_id=session_id, new_message=message):
        pass


def turns(*questions):
    """The `texts` of a session in which these questions were asked."""
    return [text for number, each in enumerate(questions, 1) for text in (each, "call", "result", f"reply {number}")]
