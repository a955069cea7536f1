"""Runs the CLI once, and translates its events."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import suppress
from dataclasses import replace
from typing import Any, cast

import claude_agent_sdk as claude

from .. import ReplyError
from .._adapters.conversations.run import Run
from .._base.tasks_async import despite_cancellation
from .._replies.layout import tool_call, tool_result
from ._mirror import Mirror
from ._subagents import Call, report
from ._transcript import Entry, hidden_prompt

INTERRUPT_SECONDS = 2.0
MIRROR_SECONDS = 1.0
"""How long output waits for the question or result before it to be stored. The CLI reports entries every 100 ms."""
CALL_SECONDS = 60.0
"""How long a call waits for the CLI to report its entry, which happens at the end of the model's message."""
UNANNOUNCED_SECONDS = 5.0
"""The same for a call that is not among the events. The CLI's internal agents have no transcript."""
HOOK_SECONDS = 3600.0
START_SECONDS = 30.0
"""If the CLI has not continued a turn by then, it is prompted to."""


class Process:
    def __init__(self, run: Run, mirror: Mirror, inner: bool, earlier: list[Call]):
        """`earlier` has the calls of an interrupted subagent that this process starts again."""
        self.has_connected = False
        self._run = run
        self._mirror = mirror
        self._inner = inner
        self._report = report(earlier)
        self._succeeded = [each for each in earlier if each.result is not None]
        self._has_started = False
        self._is_model_streaming = False
        self._is_provider_down = False
        self._announced: set[str] = set()
        self._block = object()
        """Identifies the text that is being streamed."""

    async def stream(self, options: claude.ClaudeAgentOptions, question: Entry | None) -> claude.ResultMessage:
        """Without a question, the CLI must have a turn or a call to continue."""
        agent = claude.ClaudeSDKClient(self._options(options))
        prompter = None
        try:
            # The CLI may continue at once, and only a connected client can interrupt it.
            await despite_cancellation(agent.connect())
            self.has_connected = True
            if question:
                await agent.query(_only(question))
            else:
                prompter = asyncio.create_task(self._prompt_if_idle(agent))
            return await self._receive(agent, question["uuid"] if question else None)
        except BaseException:
            # The CLI records interrupted calls as rejected, although they may have run.
            self._mirror.close()
            # Closing the client alone lets the agent work for several more seconds.
            await despite_cancellation(_interrupt(agent))
            raise
        finally:
            if prompter:
                prompter.cancel()
            await despite_cancellation(agent.disconnect())

    def _options(self, options: claude.ClaudeAgentOptions) -> claude.ClaudeAgentOptions:
        options = with_hook(options, "PreToolUse", self._before_tool)
        return replace(
            with_hook(options, "SubagentStart", self._before_subagent) if self._report else options,
            session_store=cast(claude.SessionStore, self._mirror),
            session_store_flush="eager",
            include_partial_messages=True,
            forward_subagent_text=self._inner,
        )

    async def _before_tool(self, input: Any, *_: Any) -> Any:
        """Holds a call until it is stored, since nothing can be stored after a stop."""
        self._has_started = True
        mirror = self._mirror
        id = input["tool_use_id"]
        if not await mirror.wait_for(id, UNANNOUNCED_SECONDS) and id in self._announced:
            await mirror.wait_for(id, CALL_SECONDS)
        while id not in mirror.stored and not mirror.is_closed and (mirror.unstored or self._is_model_streaming):
            await mirror.wait_for(id, MIRROR_SECONDS)
        if mirror.is_closed:
            return _denial("The reply has ended.")
        for call in self._succeeded if input.get("agent_id") else []:
            if (call.name, call.input) == (input["tool_name"], input["tool_input"]):
                self._succeeded.remove(call)
                return _denial(f"This call has already succeeded. Do not repeat it. Its result:\n{call.result}")
        return {}

    async def _before_subagent(self, *_: Any) -> Any:
        context, self._report = self._report, ""
        return {"hookSpecificOutput": {"hookEventName": "SubagentStart", "additionalContext": context}}

    async def _prompt_if_idle(self, agent: claude.ClaudeSDKClient) -> None:
        await asyncio.sleep(START_SECONDS)
        if not self._has_started:
            with suppress(claude.ClaudeSDKError):
                await agent.query(_only(hidden_prompt("Continue from where you left off.")))

    async def _receive(self, agent: claude.ClaudeSDKClient, question: str | None) -> claude.ResultMessage:
        awaited = question
        while True:
            result = None
            async for message in agent.receive_response():
                if awaited and isinstance(message, claude.StreamEvent):
                    await self._mirror.wait_for(awaited, MIRROR_SECONDS)
                    awaited = None
                if question in self._mirror.stored:
                    await self._run.confirm_delivery()
                result = message if isinstance(message, claude.ResultMessage) else result
                await self._translate(message)
            if result is None:
                raise ReplyError("the agent ended without a result")
            # The notice that an earlier process has lost a background task has an empty result of its own.
            if result.num_turns or result.result or result.user_message_uuid or result.deferred_tool_use:
                return result
            self._has_started = False

    async def _translate(self, message: claude.Message) -> None:
        if isinstance(message, claude.AssistantMessage):
            self._announced |= {each.id for each in message.content if isinstance(each, claude.ToolUseBlock)}
            self._is_provider_down = message.error in ("rate_limit", "server_error")
        match message:
            case claude.MirrorErrorMessage():
                raise ReplyError("the transcript was not stored") from RuntimeError(message.error)
            case claude.ResultMessage(is_error=True):
                cause = RuntimeError(f"{message.subtype}: {message.result}")
                raise self._run.failure("the agent failed", self._is_provider_down) from cause
            case claude.SystemMessage(subtype="init"):
                self._has_started = True
            case claude.StreamEvent(parent_tool_use_id=None, event={"delta": {"type": "text_delta", "text": text}}):
                await self._run.extend(self._block, text)
            case claude.StreamEvent(parent_tool_use_id=None, event={"type": "message_start" | "message_stop" as kind}):
                self._is_model_streaming = kind == "message_start"
                # The CLI discards the unfinished block of a broken stream.
                await self._end_block("")
            case claude.AssistantMessage(error=None) if self._inner or not message.parent_tool_use_id:
                for block in message.content:
                    if isinstance(block, claude.ToolUseBlock):
                        await self._run.add(tool_call(block.name, block.id))
                    elif isinstance(block, claude.TextBlock) and message.parent_tool_use_id:
                        await self._run.complete(object(), block.text)
                    elif isinstance(block, claude.TextBlock):
                        await self._end_block(block.text)
            case claude.UserMessage(content=list(blocks)) if self._inner or not message.parent_tool_use_id:
                for block in blocks:
                    if isinstance(block, claude.ToolResultBlock):
                        await self._mirror.wait_for(message.uuid or "", MIRROR_SECONDS)
                        await self._run.add(tool_result(block.tool_use_id, bool(block.is_error)))

    async def _end_block(self, text: str) -> None:
        await self._run.complete(self._block, text)
        self._block = object()


def with_hook(options: claude.ClaudeAgentOptions, event: Any, hook: claude.HookCallback) -> claude.ClaudeAgentOptions:
    hooks = options.hooks or {}
    matcher = claude.HookMatcher(hooks=[hook], timeout=HOOK_SECONDS)
    return replace(options, hooks={**hooks, event: [*hooks.get(event, []), matcher]})


def _denial(reason: str) -> dict[str, Any]:
    decision = {"permissionDecision": "deny", "permissionDecisionReason": reason}
    return {"hookSpecificOutput": {"hookEventName": "PreToolUse", **decision}}


async def _only(message: Entry) -> AsyncIterator[Entry]:
    yield {**message, "parent_tool_use_id": None}


async def _interrupt(agent: claude.ClaudeSDKClient) -> None:
    with suppress(Exception):
        async with asyncio.timeout(INTERRUPT_SECONDS):
            await agent.interrupt()
