"""Finds the tool calls that wait for an approval, and so have not run. In doubt, a call may have run."""

from collections.abc import Container, Iterator
from contextlib import aclosing
from typing import Any

from langchain_core.messages import AIMessage, ToolMessage
from langgraph.checkpoint.serde.types import RESUME

from . import messages
from .history import History
from .nodes import tool_nodes


async def unapproved_calls(graph: Any, state: Any, history: History, runs: int | None) -> list[str]:
    """Their ids. `runs` is the result of `Pauses.runs_since_pause`."""
    if runs:
        return []
    begun = await _begun_tasks(state, history)
    runners = {name for name, _ in tool_nodes(graph)}
    found = []
    for each in _states(state):
        tasks = [task for task in each.tasks if task.result is None]
        calls = _open_calls(messages.listed(each.values))
        # Without a record, a breakpoint looks like a stopped run.
        are_waiting = all(task.id not in begun and not task.state and (task.interrupts or runs == 0) for task in tasks)
        # A task that has several calls may have run one before another raised its interrupt.
        may_share = len(calls) > len(tasks) and any(
            task.interrupts and (task.name in runners or not runners) for task in tasks
        )
        if tasks and are_waiting and not may_share:
            found += calls
    return found


async def _begun_tasks(state: Any, history: History) -> Container[str]:
    """The ids of those in the unfinished step that have got an answer, or have called a graph."""
    begun: set[str] = set()
    async with aclosing(history.newest_first()) as newest_first:
        async for saved in newest_first:
            begun.update(each.partition(":")[2] for each in saved.config["configurable"]["checkpoint_ns"].split("|"))
            begun.update(task for task, channel, _ in saved.pending_writes or [] if channel == RESUME)
            if saved.checkpoint["id"] == state.config["configurable"]["checkpoint_id"]:
                break
    return begun


def _states(state: Any) -> Iterator[Any]:
    yield state
    for task in state.tasks:
        if task.result is None and task.state:
            yield from _states(task.state)


def _open_calls(listed: list[Any]) -> list[str]:
    """Those of the last assistant message."""
    answered = set()
    for message in map(messages.parsed, reversed(listed)):
        if isinstance(message, ToolMessage):
            answered.add(message.tool_call_id)
        elif isinstance(message, AIMessage):
            return [call["id"] for call in message.tool_calls if call["id"] and call["id"] not in answered]
    return []
