"""A reply's job for each generator's `Chat`. It passes only the arguments that release 0.7 requires.

The adapters are imported on demand, since a recorder needs only one."""

from importlib import import_module
from typing import Any


async def openai(chat: Any, reply: Any, input: Any) -> Any:
    adapter = import_module("raftd.openai_agents")
    run = adapter.stream_reply if isinstance(input, str) else adapter.resume_reply
    async with chat.session.exclusive() as held:
        options = {"session": chat.wrapped(held)} if chat.wrapper else {}
        result = await run(reply, held, chat.agent(chat.plan), input, **options)
    return result and [result.final_output, result.last_agent.name, sorted(each.name for each in result.interruptions)]


async def langgraph(chat: Any, reply: Any, input: Any) -> Any:
    given = {"messages": [("user", input)]} if isinstance(input, str) else input.plain
    return await import_module("raftd.langgraph").stream_reply(reply, chat.app, given, chat.config)


async def adk(chat: Any, reply: Any, input: Any) -> Any:
    async with chat.service.exclusive(app_name="app", **chat.ids) as held:
        return await import_module("raftd.google_adk").stream_reply(reply, chat.runner(held, input), input, **chat.ids)


async def claude(chat: Any, reply: Any, input: Any) -> Any:
    prompt = None if input == import_module(chat.__module__).RESUME else input
    async with chat.options() as options, chat.store.exclusive(chat.key) as held:
        result = await import_module("raftd.claude_agent").stream_reply(reply, held, chat.key, prompt, options)
    return result and [result.subtype, result.result, result.structured_output]
