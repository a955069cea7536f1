"""Holds a conversation with a generated agent, and records what its application and its readers see.

The generators are those in a release's client tests, which are on the recorder's path."""

import asyncio
import json
from collections import defaultdict
from importlib import import_module
from typing import Any

from raftd import AsyncClient

from . import jobs
from .python_calls import describe

GENERATORS = {
    "openai": ("agent_sdks.generated_openai", "OpenAIChat"),
    "langgraph": ("frameworks.generated_graphs", "GraphChat"),
    "adk": ("agent_sdks.generated_adk", "AdkChat"),
    "claude": ("agent_sdks.generated_claude", "ClaudeChat"),
}
STYLES = {
    "defaults": "the job passes no options",
    "released": "the generator's own handler and job, which use the newer options of their release",
    "own text": "the job also writes text itself",
    "wrapper": "the job passes a wrapper of the reply, which changes the text",
    "failing tool": "every tool raises",
}
OWN_TEXT = "Please wait."


def program(suite: str, seed: int, style: str = "defaults") -> dict[str, Any]:
    return {"suite": suite, "seed": seed, "style": style}


def redacted(piece: Any) -> Any:
    """Replaces single characters, so the result does not depend on how the text is split."""
    return piece.replace("1", "#") if isinstance(piece, str) else piece


class Redactor:
    def __init__(self, reply: Any):
        self._wrapped = reply

    def __getattr__(self, name: str) -> Any:
        return getattr(self._wrapped, name)

    async def write(self, data: Any) -> None:
        await self._wrapped.write(redacted(data))


async def fail(*_: Any, **__: Any) -> None:
    raise ZeroDivisionError


async def ai_sdk_chunks(reply: Any) -> list[Any]:
    """All but those of the text, whose division depends on timing."""
    body = "".join([each async for each in reply.events(format="ai-sdk")])
    chunks = [json.loads(line[5:]) for line in body.splitlines() if line.startswith("data: {")]
    return [each for each in chunks if not each["type"].startswith("text-")]


class Conversation:
    def __init__(self, chat: Any, suite: str, style: str):
        self.chat = chat
        self.suite = suite
        self.style = style
        self.record: dict[str, list[Any]] = defaultdict(list)

    async def start(self, input: Any) -> Any:
        if self.style == "released":
            return await self.chat.start(input, False)
        reply = self.chat.replies().reply(f"r{len(self.record['results'])}")
        await reply.start()
        return reply

    async def job(self, reply: Any, input: Any) -> Any:
        if self.style == "released":
            return type(await self.chat.job(self.chat.client, reply.id, input)).__name__
        async with reply:
            if self.style == "own text":
                await reply.write(f"{OWN_TEXT}\n\n")
            given = Redactor(reply) if self.style == "wrapper" else reply
            return await getattr(jobs, self.suite)(self.chat, given, input)

    async def ask(self, input: Any) -> list[str] | None:
        """Returns None if the reply did not complete, as the generators' `converse` expects."""
        reply = await self.start(input)
        reader = asyncio.create_task(import_module("replies").shown(reply))
        try:
            result = await self.job(reply, input)
        except Exception as error:
            result = describe(error)
        parts, end = await reader
        stored = await reply.read()
        self.record["results"].append([result, stored.status])
        self.record["text"].append(stored.text.split("\n\n") if stored.text else [])
        # "text" has the exact separators.
        split = [each for part in parts for each in (part.split("\n\n") if isinstance(part, str) else [part]) if each]
        self.record["events"].append([*split, end])
        if self.style == "released":
            self.record["AI SDK"].append(await ai_sdk_chunks(reply))
        return [] if end["status"] == "complete" else None


async def record(url: str, suite: str, seed: int, style: str) -> dict[str, Any]:
    generated = import_module("generated_replies")
    module, name = GENERATORS[suite]
    world = generated.World()
    if style == "failing tool":
        world.tool = fail
    async with AsyncClient(url, timeout=50) as client:
        chat = getattr(import_module(module), name)(seed, world, client)
        conversation = Conversation(chat, suite, style)
        await generated.converse(chat, conversation.ask, greets=False)
        await conversation.ask(generated.FOLLOW_UP)
        return conversation.record | {
            "history": chat.ordered(await chat.history()),
            "model and tool calls": sorted(world.computed + world.violations),
            "listing": [each async for each in client.sessions()],
        }
