"""Reads and rebuilds the state of a run between two turns.

`RunState.to_string` would copy the whole history in each turn, and needs a context that can be serialized."""

from collections.abc import Mapping
from copy import copy
from typing import Any

from agents import Agent, Handoff, RunContextWrapper, RunResultStreaming, RunState, UserError, handoff
from agents.run import DEFAULT_MAX_TURNS

from .. import NotFound
from .._adapters.frameworks import unsupported
from . import _internals as internals
from ._items import as_dict
from ._progress import Progress
from ._records import Store

State = RunState[Any, Any]


def setting(options: Mapping[str, Any], name: str) -> Any:
    """A field of the option `run_config`, which may be a dict."""
    config = options.get("run_config")
    return config.get(name) if isinstance(config, Mapping) else getattr(config, name, None)


def handoffs_of(agent: Agent[Any]) -> list[Handoff[Any, Any]]:
    return [each if isinstance(each, Handoff) else handoff(each) for each in agent.handoffs]


def counters(result: RunResultStreaming, needs_guardrails: bool) -> dict[str, Any]:
    """What `max_turns`, `reset_tool_choice`, a handoff's guardrails and filter, and `add_input` depend on."""
    state = result.to_state()
    kinds = {_key(each.raw_item): each.type for each in result.new_items if each.type != "tool_approval_item"}
    generated = result.to_input_list(mode="normalized")[1 if isinstance(result.input, str) else len(result.input) :]
    return {
        "turn": result.current_turn,
        "max_turns": result.max_turns,
        "tools": state.get_tool_use_tracker_snapshot(),
        "needs_guardrails": needs_guardrails,
        "kinds": [kinds.get(_key(each), "input_item") for each in generated],
        "added": state.pending_input,
    }


def _key(item: Any) -> tuple[Any, ...]:
    return tuple(map(as_dict(item).get, ("type", "role", "call_id")))


async def rebuilt(
    store: Store, progress: Progress, root: Agent[Any], resumed: State | None, options: Mapping[str, Any]
) -> State:
    """The state before the next model call. `resumed` is the paused run from which this one has continued."""
    if progress.runner.get("needs_guardrails"):
        raise UserError("the run was interrupted before a handoff's input guardrails. Ask the question in a new reply.")
    agent, context = internals.agent_and_context(resumed) if resumed else (root, options.get("context"))
    context = context if isinstance(context, RunContextWrapper) else RunContextWrapper(context)
    for each in progress.handoffs:
        agent = await _target(agent, each, context)
    added = progress.runner.get("added", [])
    is_added = bool(added) and await store.session.get_items(len(added)) == added
    input = await store.session.get_items() if progress.input is None else progress.input + (added if is_added else [])
    kinds = progress.runner.get("kinds", []) + ["input_item"] * (len(added) if is_added else 0)
    # A handoff treats the run's own items differently from its input.
    start = len(input) - (len(kinds) if agent.handoffs and len(kinds) <= len(input) else 0)
    owners = dict.fromkeys(("agent", "source_agent", "target_agent"), {"name": agent.name})
    pairs = zip(kinds, input[start:], strict=False)
    generated = [{"type": kind, "raw_item": item, "output": item.get("output"), **owners} for kind, item in pairs]
    fields = {
        "current_step": {"type": "next_step_run_again"},
        "current_turn": progress.runner.get("turn", 1),
        "max_turns": progress.runner.get("max_turns", options.get("max_turns", DEFAULT_MAX_TURNS)),
    }
    state = await _loaded(agent, fields, input[:start], generated) or await _loaded(agent, fields, input, [])
    if state is None:
        raise unsupported(internals.PACKAGE, "RunState.from_json has not restored the run")
    internals.bind(state, root, agent, context)
    state.set_tool_use_tracker_snapshot(progress.runner.get("tools"))
    if added and not is_added:
        state.add_input(added)
    return state


async def _loaded(agent: Agent[Any], fields: dict[str, Any], input: list[Any], generated: list[Any]) -> State | None:
    """Uses the SDK's versioned format for saved runs. None if it has ignored a field or an item."""
    # `clone` would call the constructor of a subclass.
    agent = copy(agent)
    agent.tools = []
    agent.handoffs = []
    empty = RunState(context=RunContextWrapper(None), original_input=[], starting_agent=agent).to_json()
    items = {"original_input": input, "generated_items": generated, "session_items": generated}
    state = await RunState.from_json(agent, empty | fields | items)
    saved = state.to_json()
    has_items = all(len(saved.get(name, ())) == len(each) for name, each in items.items())
    return state if has_items and fields.items() <= saved.items() else None


async def _target(agent: Agent[Any], taken: Mapping[str, Any], context: RunContextWrapper[Any]) -> Agent[Any]:
    for each in handoffs_of(agent):
        if each.tool_name == taken["tool"]:
            target = internals.target_of(each) or await each.on_invoke_handoff(context, taken["arguments"])
            if isinstance(target, Agent) and target.name == taken["agent"]:
                return target
    raise NotFound(f"agent {agent.name} no longer hands off to {taken['agent']}. Ask the question in a new reply.")
