"""One call of the runner. Its hooks record each tool call, and the progress at the end of each turn."""

import json
from collections.abc import Sequence
from math import inf
from typing import Any

from agents import (
    Agent,
    FunctionTool,
    InputGuardrailTripwireTriggered,
    ItemHelpers,
    ModelResponse,
    OutputGuardrailTripwireTriggered,
    RunHooks,
    Runner,
    RunResultStreaming,
    RunState,
    Tool,
    UserError,
)

from .. import InvalidRequest, RaftdError, ReplyError
from .._adapters.conversations.output import Item
from .._adapters.conversations.run import Run
from .._adapters.frameworks import unsupported
from .._base.tasks_async import despite_cancellation
from .._logs.stages import is_too_large
from .._replies.pending import Pending
from . import _internals as internals
from . import _paused as paused
from . import _state as states
from ._calls import Calls
from ._events import Events
from ._guardrails import Guardrails
from ._items import as_dict, open_calls, output_text, public
from ._progress import Progress
from ._records import Store

INPUT_SETTINGS = ("session_input_callback", "session_settings")
HANDOFF_SETTINGS = ("handoff_input_filter", "nest_handoff_history")


class Attempt(RunHooks[Any]):
    _result: RunResultStreaming
    _responses: int
    """How many of the result's responses are accounted for."""

    def __init__(
        self,
        run: Run,
        store: Store,
        calls: Calls,
        progress: Progress,
        guardrails: Guardrails,
        inner: bool,
        options: dict[str, Any],
    ):
        self._run = run
        self._guardrails = guardrails
        self._events = Events(run, guardrails)
        self._store = store
        self._calls = calls
        self._progress = progress
        self._inner = inner
        self._options = options
        self._hooks: RunHooks[Any] = options.get("hooks") or RunHooks[Any]()
        self._undelivered: Sequence[Pending] = ()
        self._response: list[Any] = []
        """The items of the model's last response."""
        self._turn: list[Item] | None = None
        """The public items of the turn in progress."""
        self._items_before_turn: list[Any] = []
        self._agent_of_turn: Agent[Any] | None = None
        self._answer: str | None = None
        """Set once the run has its final output. Empty unless that is a tool's result."""
        self._needs_guardrails = False
        """Whether the turn has handed off to an agent whose input guardrails must run next."""
        self._has_own_input = bool(
            progress.decided
            or progress.input is not None
            or any(states.setting(options, name) for name in INPUT_SETTINGS)
            or any(getattr(getattr(each, "session_settings", None), "limit", 0) for each in (store.held, store.session))
        )

    async def stream(self, agent: Agent[Any], input: Any, pending: Sequence[Pending] = ()) -> RunResultStreaming:
        """`input` includes the `pending` messages."""
        self._undelivered = pending
        options = self._options | {"hooks": self, "session": self._store.session}
        self._result = Runner.run_streamed(agent, input, **options)
        if isinstance(input, RunState) and input.get_interruptions():
            self._begin_turn(self._result.raw_responses[-1], [])
        self._responses = len(self._result.raw_responses)
        self._store.held._job_append = self._append
        try:
            await self._events.forward(self._result, None if isinstance(input, RunState) else agent)
            await self._end_run()
        except (InputGuardrailTripwireTriggered, OutputGuardrailTripwireTriggered):
            await self._run.reconcile(self._guardrails.before_verdict(self._progress.shown))
            raise
        except UserError as error:
            # The SDK wraps the errors of tool hooks, but the type decides whether the job may run again.
            if isinstance(error.__cause__, RaftdError):
                raise error.__cause__ from None
            raise
        finally:
            self._store.held._job_append = None
            self._store.held._buffered = []
            await despite_cancellation(self._calls.wait_saved())
        return self._result

    # The runner's hooks

    async def on_agent_start(self, context: Any, agent: Agent[Any]) -> None:
        await self._hooks.on_agent_start(context, agent)

    async def on_llm_start(self, context: Any, agent: Agent[Any], system_prompt: str | None, input_items: Any) -> None:
        await self._record_turn([])
        await self._guardrails.note_turn(agent)
        if self._progress.handoffs and agent is not self._agent_of_turn and self._store.session is not self._store.held:
            # A wrapper's compaction may have changed the position that `ends_within_a_run` compares.
            await self._progress.save(self._store, [])
        if self._response:
            await self._calls.clear()
        await self._hooks.on_llm_start(context, agent, system_prompt, input_items)

    async def on_llm_end(self, context: Any, agent: Agent[Any], response: ModelResponse) -> None:
        if self._undelivered:
            # A session_input_callback has dropped them.
            await self._run.deliver(None, [])
            self._undelivered = ()
        self._responses += 1
        handoffs = [each.tool_name for each in states.handoffs_of(agent)]
        self._begin_turn(
            response, public(each for each in response.output if getattr(each, "name", "") not in handoffs)
        )
        for item in self._response:
            if item.get("type") == "mcp_call":
                await self._calls.begin(item["id"], item["name"], item["arguments"])
                await self._calls.end(item["id"], str(item.get("output") or item.get("error")))
        await self._hooks.on_llm_end(context, agent, response)

    async def on_tool_start(self, context: Any, agent: Agent[Any], tool: Tool) -> None:
        await self._events.catch_up()
        await self._hooks.on_tool_start(context, agent, tool)
        if isinstance(tool, FunctionTool):
            await self._calls.begin(context.tool_call_id, tool.name, context.tool_arguments)
            return
        # For a shell, a computer and the like, the SDK does not say which call begins.
        for item in self._response:
            if item.get("call_id") and item["type"] != "function_call" and item["type"].endswith("_call"):
                name = item.get("name") or item["type"].removesuffix("_call")
                await self._calls.begin(item["call_id"], name, json.dumps(item, default=str), is_certain=False)

    async def on_tool_end(self, context: Any, agent: Agent[Any], tool: Tool, result: object) -> None:
        is_agent = isinstance(tool, FunctionTool) and (result is None or self._inner) and internals.is_agent(tool)
        if is_agent and result is None:
            await self._calls.pause(context.tool_call_id)
        elif isinstance(tool, FunctionTool):
            output = ItemHelpers.tool_call_output_item(context.tool_call, result)["output"]
            await self._calls.end(context.tool_call_id, output)
            if is_agent and self._inner and self._turn is not None:
                self._turn.append(output_text(result))
                if self._guardrails.holds_text_of(agent):
                    await self._guardrails.note_turn(agent)
                else:
                    await self._run.complete(object(), output_text(result))
        await self._hooks.on_tool_end(context, agent, tool, result)

    async def on_handoff(self, context: Any, from_agent: Agent[Any], to_agent: Agent[Any]) -> None:
        handoffs = {each.tool_name: each for each in states.handoffs_of(from_agent)}
        if call := next((each for each in self._response if each.get("name") in handoffs), None):
            arguments = call["arguments"] if self._store.may_copy_items else "{}"
            self._progress.handoffs.append({"tool": call["name"], "arguments": arguments, "agent": to_agent.name})
            taken = handoffs[call["name"]]
            settings = [states.setting(self._options, name) for name in HANDOFF_SETTINGS]
            self._has_own_input |= any([taken.input_filter, taken.nest_handoff_history, *settings])
        if states.setting(self._options, "run_handoff_input_guardrails"):
            self._needs_guardrails = bool(to_agent.input_guardrails)
        await self._hooks.on_handoff(context=context, from_agent=from_agent, to_agent=to_agent)

    async def on_agent_end(self, context: Any, agent: Agent[Any], output: Any) -> None:
        self._turn = self._turn or []
        self._answer = ""
        said = [each for each in public(self._response) if isinstance(each, str)]
        if open_calls(self._response) and self._result.current_turn <= (self._result.max_turns or inf):
            self._answer = "" if output_text(output) in self._turn else output_text(output)
        elif not (output in "".join(said) if isinstance(output, str) else any(said) and not open_calls(self._response)):
            # The answer of an error handler is a message too.
            self._turn.append(output_text(output))
        await self._hooks.on_agent_end(context, agent, output)

    # Turns

    async def _append(self, items: list[Any]) -> None:
        """Stores the run's input, a turn, or what a tool adds by itself."""
        pending = self._undelivered
        self._undelivered = ()
        if pending:
            await self._run.deliver(await self._store.position(), pending)
        elif self._answer is not None or self._result.current_agent is not self._agent_of_turn:
            await self._record_turn(items)
        elif self._turn is not None and self._items_of_turn():
            if open_calls(self._response) & open_calls(each.raw_item for each in self._result.new_items):
                # The record must precede the items, but the SDK provides a paused run's state only when it has ended.
                self._store.held._buffered = [*self._store.held._buffered, *items]
                return
            await self._record_turn(items)
        try:
            await self._store.held._mutate(lambda log: log.write(append=items))
        except InvalidRequest as error:
            if pending and is_too_large(error):
                # A wrapper may enlarge a message more than `start` allows for. It must not fail every later job.
                largest = max(pending, key=lambda each: len(json.dumps(each.message)))
                await self._run.deliver(None, [each for each in pending if each is not largest])
            raise
        await self._run.confirm_delivery()

    def _begin_turn(self, response: ModelResponse, shown: list[Item]) -> None:
        self._response = list(map(as_dict, response.output))
        self._turn = shown
        self._answer = None
        self._needs_guardrails = False
        self._items_before_turn = list(self._result.new_items)
        self._agent_of_turn = self._result.current_agent

    def _items_of_turn(self) -> list[Any]:
        """Empty until the runner has completed the turn."""
        earlier = set(map(id, self._items_before_turn))
        return [each for each in self._result.new_items if id(each) not in earlier]

    async def _end_run(self) -> None:
        """The SDK's result decides, in whatever order it has called the hooks and the session."""
        result = self._result
        if self._responses < len(result.raw_responses):
            raise unsupported(internals.PACKAGE, "the runner has not reported a response of the model")
        if result.interruptions or self._progress.status != "finished":
            self._turn = self._turn or []
        await self._record_turn([])
        if getattr(result, "checkpoint_reason", None):
            raise ReplyError("the model has stopped before its answer")
        if self._progress.status == "running":
            raise unsupported(internals.PACKAGE, "the run has ended with neither an answer nor a call to approve")

    async def _record_turn(self, items: list[Any]) -> None:
        """Records the progress, once in each turn. `items` are about to be stored."""
        if self._turn is None:
            return
        progress = self._progress
        outputs = public(each.raw_item for each in self._items_of_turn() if each.type == "tool_call_output_item")
        shown = progress.shown + self._turn
        shown += [each for each in outputs if each not in shown]
        progress.input = progress.paused = None
        if self._result.is_complete and self._result.interruptions:
            await self._calls.withdraw_guesses(each.call_id for each in self._result.interruptions)
            progress.status = "paused"
            progress.paused = paused.serialized(self._result.to_state())
        elif self._answer is not None:
            progress.status = "finished" if self._guardrails.have_accepted(self._result) else "blocked"
            # The SDK converts a final result to a string, but not the item's output.
            results = [each.output for each in self._result.new_items if each.type == "tool_call_output_item"]
            is_text = self._answer in [each for each in results if isinstance(each, str)]
            progress.runner = {"result": self._answer, "is_text": is_text} if progress.status == "finished" else {}
        else:
            progress.status = "running"
            progress.runner = states.counters(self._result, self._needs_guardrails)
            if self._has_own_input and self._store.may_copy_items:
                progress.input = list(map(as_dict, self._result.to_input_list(mode="normalized")))
        if progress.status != "blocked":
            progress.shown = shown
            self._turn = None
        held = self._store.held
        await progress.save(self._store, [*held._buffered, *items])
        if buffered := held._buffered:
            held._buffered = []
            await held._mutate(lambda log: log.write(append=buffered))
