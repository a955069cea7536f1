"""Connects a run to its Replay and its Recorder."""

import logging
from copy import deepcopy
from typing import Any

from google.adk.agents import BaseAgent
from google.adk.agents.context import Context
from google.adk.agents.invocation_context import InvocationContext
from google.adk.events import Event
from google.adk.models.llm_request import LlmRequest
from google.adk.models.llm_response import LlmResponse
from google.adk.plugins.base_plugin import BasePlugin
from google.adk.plugins.plugin_manager import PluginManager
from google.adk.tools.agent_tool import AgentTool
from google.adk.tools.base_tool import BaseTool
from google.genai.types import Content

from .._adapters.frameworks import unsupported
from ._calls import Source
from ._recorder import Recorder, is_handling_cancellation
from ._replay import KEPT, Replay


class Callbacks(PluginManager):
    """Not a plugin, since an AgentTool would inherit that, and ADK would turn its LeaseLost into a RuntimeError."""

    def __init__(self, plugins: list[BasePlugin], replay: Replay, recorder: Recorder):
        if missing := [name for name in vars(Callbacks) if name.startswith("run_") and name not in dir(PluginManager)]:
            raise unsupported("google-adk", f"PluginManager lacks {missing[0]}, which stream_reply needs")
        super().__init__()
        self.plugins = plugins
        self._replay = replay
        self._recorder = recorder
        self._replayed_tools: set[Context] = set()

    async def run_on_user_message_callback(
        self, *, user_message: Content, invocation_context: InvocationContext
    ) -> Content | None:
        if self._replay.input:
            invocation_context.invocation_id = self._replay.input.invocation_id
            return None
        check = super().run_on_user_message_callback
        for event in list(self._recorder.preamble):
            if event.author == "user" and event.content:
                context = invocation_context.model_copy(
                    update={"invocation_id": event.invocation_id, "user_content": event.content}
                )
                try:
                    event.content = await check(user_message=event.content, invocation_context=context) or event.content
                except RuntimeError as error:
                    # Otherwise it would fail every later job.
                    logging.getLogger("raftd").warning("dropped an earlier question that a plugin rejects: %r", error)
                    self._recorder.preamble.remove(event)
                    invocation_context.session.events.remove(event)
        return await check(user_message=user_message, invocation_context=invocation_context)

    async def run_before_agent_callback(self, *, agent: BaseAgent, callback_context: Context) -> Content | None:
        if agent.retry_config:
            self._replay.skip_failed_attempts(Source.at(callback_context).path)
        return await super().run_before_agent_callback(agent=agent, callback_context=callback_context)

    async def run_before_model_callback(
        self, *, callback_context: Context, llm_request: LlmRequest
    ) -> LlmResponse | None:
        source = Source.at(callback_context)
        if event := self._replay.model_response(source):
            _copy_actions(event, callback_context)
            return LlmResponse(**{name: deepcopy(getattr(event, name)) for name in LlmResponse.model_fields})
        await self._replay.catch_up(source)
        self._recorder.begin_model_call(source, callback_context.actions)
        return await super().run_before_model_callback(callback_context=callback_context, llm_request=llm_request)

    async def run_before_tool_callback(
        self, *, tool: BaseTool, tool_args: dict[str, Any], tool_context: Context
    ) -> dict[str, Any] | None:
        self._recorder.begin_tool_call(tool_context.function_call_id, tool_context.actions)
        # A subagent replays its own events, so that ADK numbers its runs as before.
        if not (isinstance(tool, AgentTool) and self._replay.has_events_of(tool.name, tool_context.function_call_id)):
            if (result := self._stored_result(tool, tool_context)) is not None:
                self._replayed_tools.add(tool_context)
                return result
            await self._replay.catch_up(Source.at(tool_context))
        return await super().run_before_tool_callback(tool=tool, tool_args=tool_args, tool_context=tool_context)

    async def run_after_tool_callback(
        self, *, tool: BaseTool, tool_args: dict[str, Any], tool_context: Context, result: dict[str, Any]
    ) -> dict[str, Any] | None:
        if tool_context in self._replayed_tools:
            return result
        return await super().run_after_tool_callback(
            tool=tool, tool_args=tool_args, tool_context=tool_context, result=result
        )

    async def run_after_agent_callback(self, *, agent: BaseAgent, callback_context: Context) -> Content | None:
        if not is_handling_cancellation():
            await self._recorder.store_deferred(Source.at(callback_context))
        return await super().run_after_agent_callback(agent=agent, callback_context=callback_context)

    def _stored_result(self, tool: BaseTool, context: Context) -> dict[str, Any] | None:
        kept = self._replay.kept_result(context.function_call_id)
        if (event := kept or self._replay.tool_results(Source.at(context))) is None:
            return None
        for response in event.get_function_responses():
            if response.id == context.function_call_id:
                _copy_actions(event, context)
                result = deepcopy(response.response or {})
                return _restore_kept(kept, result, context) if kept else result
        # ADK stores nothing for a long-running tool that returns nothing.
        return {} if tool.is_long_running else None


def _copy_actions(event: Event, context: Context) -> None:
    """Those that steer the run. The state changes when the event returns to the session."""
    for name, value in event.actions:
        if name != "state_delta":
            setattr(context.actions, name, deepcopy(value))


def _restore_kept(event: Event, result: dict[str, Any], context: Context) -> Any:
    """Returns what the tool had returned, since ADK builds a new event from it."""
    context.state.update(deepcopy(event.actions.state_delta))
    if context.function_call_id not in (event.custom_metadata or {})[KEPT]:
        return result
    context.actions.skip_summarization = True
    # ADK wraps any value that is not a dict. An AgentTool's answer is the value itself.
    is_wrapped = result.keys() == {"result"} and not isinstance(result["result"], dict | None)
    return result["result"] if is_wrapped else result
