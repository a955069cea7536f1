"""Reads and rebuilds the state of a run between two turns, for which the SDK has only private attributes.

`RunState.to_string` would copy the whole history in each turn, and needs a context that can be serialized."""

from collections.abc import Mapping
from typing import Any

from agents import Agent, Handoff, RunContextWrapper, RunItem, RunResultStreaming, RunState, handoff
from agents.run import DEFAULT_MAX_TURNS
from agents.run_internal.run_steps import NextStepInterruption, NextStepRunAgain
from agents.run_state import _deserialize_items

from .. import NotFound
from ._progress import Progress
from ._records import Store

State = RunState[Any, Any]


def setting(options: Mapping[str, Any], name: str) -> Any:
    """A field of the option `run_config`, which may be a dict."""
    config = options.get("run_config")
    return config.get(name) if isinstance(config, Mapping) else getattr(config, name, None)


def handoffs_of(agent: Agent[Any]) -> list[Handoff[Any, Any]]:
    return [each if isinstance(each, Handoff) else handoff(each) for each in agent.handoffs]


def counters(result: RunResultStreaming) -> dict[str, Any]:
    """What `max_turns`, `reset_tool_choice`, a handoff's guardrails and filter, and `add_input` depend on."""
    assert result._state is not None
    return {
        "turn": result.current_turn,
        "max_turns": result.max_turns,
        "tools": result._tool_use_tracker_snapshot,
        "needs_guardrails": result._state._handoff_guardrails_pending,
        "kinds": [each.type for each in result._model_input_items if each.type != "tool_approval_item"],
        "added": result._state.pending_input,
    }


def after_pause(result: RunResultStreaming, count: int) -> State | None:
    """If the run pauses once it has stored `count` more items, returns the state that it will have then."""
    live = result._state
    if live is None or not isinstance(live._current_step, NextStepInterruption):
        return None
    if not result.is_complete and live._last_processed_response:
        # The runner does the same after the write.
        live._last_processed_response.tool_output_guardrail_result_start = None
        result.interruptions = list(live._current_step.interruptions)
        result._last_processed_response = live._last_processed_response
    state = result.to_state()
    if count:
        write = state._pending_session_write
        stored = write["persisted_count"] if write else state._current_turn_persisted_item_count + count
        state._current_turn_persisted_item_count = stored
        state._pending_session_write = None
    return state


async def rebuilt(
    store: Store, progress: Progress, root: Agent[Any], resumed: State | None, options: Mapping[str, Any]
) -> State:
    """The state before the next model call. `resumed` is the paused run from which this one has continued."""
    # The wrapper of a paused run refers to items that this state lacks.
    context = resumed._context.context if resumed and resumed._context else options.get("context")
    context = context if isinstance(context, RunContextWrapper) else RunContextWrapper(context)
    agent = (resumed and resumed._current_agent) or root
    for each in progress.handoffs:
        agent = await _target(agent, each, context)
    added = progress.runner.get("added", [])
    is_added = bool(added) and await store.session.get_items(len(added)) == added
    input = await store.session.get_items() if progress.input is None else progress.input + (added if is_added else [])
    kinds = progress.runner.get("kinds", []) + ["input_item"] * (len(added) if is_added else 0)
    generated = _run_items(agent, kinds, input) if agent.handoffs else []
    input = input[: len(input) - len(generated)]
    max_turns = progress.runner.get("max_turns", options.get("max_turns", DEFAULT_MAX_TURNS))
    state: State = RunState(context=context, original_input=input, starting_agent=root, max_turns=max_turns)
    state._generated_items = generated
    state._session_items = list(generated)
    state._current_agent = agent
    state._current_step = NextStepRunAgain()
    state._current_turn = progress.runner.get("turn", 1)
    state._handoff_guardrails_pending = progress.runner.get("needs_guardrails", False)
    state.set_tool_use_tracker_snapshot(progress.runner.get("tools"))
    if added and not is_added:
        state.add_input(added)
    return state


def _run_items(agent: Agent[Any], kinds: list[str], input: list[Any]) -> list[RunItem]:
    """The end of the input as the run's own items, which a handoff treats differently. Empty if they do not fit."""
    owners = dict.fromkeys(("agent", "source_agent", "target_agent"), agent.name)
    pairs = zip(kinds, input[len(input) - len(kinds) :], strict=False)
    data = [{"type": kind, "raw_item": item, "output": item.get("output"), **owners} for kind, item in pairs]
    items = _deserialize_items(data, {agent.name: agent})
    return items if len(items) == len(kinds) else []


async def _target(agent: Agent[Any], taken: Mapping[str, Any], context: RunContextWrapper[Any]) -> Agent[Any]:
    for each in handoffs_of(agent):
        if each.tool_name == taken["tool"]:
            target: Any = each._agent_ref and each._agent_ref()
            # A custom Handoff reveals its target only when it is invoked.
            target = target or await each.on_invoke_handoff(context, taken["arguments"])
            if isinstance(target, Agent) and target.name == taken["agent"]:
                return target
    raise NotFound(f"agent {agent.name} no longer hands off to {taken['agent']}. Ask the question in a new reply.")
