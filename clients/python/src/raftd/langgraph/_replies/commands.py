"""Makes a `Command` take effect once, and its resume value answer only the interrupt that was pending."""

import re
from contextlib import aclosing
from dataclasses import replace
from typing import Any, TypedDict

from langgraph.checkpoint.base import CheckpointTuple
from langgraph.checkpoint.serde.types import INTERRUPT, RESUME

from ..._adapters.conversations.run import Run
from ..._adapters.frameworks import unsupported
from .._common.internals import NO_TASK

INTERRUPT_ID = re.compile(r"[0-9a-f]{32}(-\d+)?")
"""Replies that ran on LangGraph before 1.2.20 have shown the later interrupts of a task as `ID-1`, `ID-2`."""


class Progress(TypedDict):
    """Of a thread's unfinished step, with its subgraphs."""

    waiting: dict[str, list[str]]
    """The tasks that have raised each pending interrupt."""
    answers: dict[str, int]
    """The number of stored resume values of each task."""
    updates: int
    """The number of stored writes of commands."""


async def unfinished_step(graph: Any, state: Any) -> list[CheckpointTuple]:
    """The state's checkpoint, and those of its subgraphs."""
    address = state.config["configurable"]
    step = [saved] if (saved := await graph.checkpointer.aget_tuple(state.config)) else []
    async with aclosing(graph.checkpointer.alist({"configurable": {"thread_id": address["thread_id"]}})) as newer:
        async for saved in newer:
            if saved.checkpoint["id"] == address.get("checkpoint_id"):
                break
            step.append(saved)
    return step


async def progress_of(graph: Any, state: Any) -> Progress:
    progress = Progress(waiting={each.id: [] for each in state.interrupts}, answers={}, updates=0)
    step = await unfinished_step(graph, state)
    for task, channel, value in (write for saved in step for write in saved.pending_writes or []):
        if task == NO_TASK:
            progress["updates"] += channel != RESUME
        elif channel == RESUME:
            progress["answers"][task] = len(value)
        elif channel == INTERRUPT:
            for interrupt in value:
                progress["waiting"].get(interrupt.id, []).append(task)
    return progress


def numbered(id: str, progress: Progress) -> str:
    count = sum(progress["answers"].get(task, 0) for task in progress["waiting"][id])
    return f"{id}-{count}" if count else id


def names_interrupts(command: Any) -> bool:
    return isinstance(value := command and command.resume, dict) and all(map(INTERRUPT_ID.fullmatch, map(str, value)))


def is_for_interrupt(run: Run, command: Any) -> bool:
    """An empty dict decides a breakpoint, unless the reply is named after an interrupt."""
    return names_interrupts(command) and bool(command.resume or INTERRUPT_ID.fullmatch(run.decides or ""))


def answers_of(command: Any, first: Progress) -> dict[str, Any] | None:
    """The resume values by the id of their interrupt. None if that is unknown, as after `update_state`."""
    value, waiting = command.resume, first["waiting"]
    if not names_interrupts(command):
        if isinstance(value, dict) and not all(map(INTERRUPT_ID.fullmatch, waiting)):
            raise unsupported("langgraph", "the ids of interrupts have an unknown format")
        return dict.fromkeys(waiting, value) if value is not None and len(waiting) == 1 else None
    ids = {name: id for id in waiting for name in (id, numbered(id, first))}
    # LangGraph would take a dict with a numbered id for the answer itself.
    is_known = waiting or any("-" in str(id) for id in value)
    return {ids[id]: value[id] for id in value if id in ids} if is_known else None


def remainder(command: Any, given: dict[str, Any], first: Progress, now: Progress) -> Any:
    """What an earlier attempt has not stored of the command."""
    answers = {
        id: value
        for id, value in given.items()
        if all(now["answers"].get(task) == first["answers"].get(task) for task in first["waiting"][id])
    }
    if now["updates"] > first["updates"]:
        command = replace(command, update=None, goto=())
    return replace(command, resume=answers or None) if answers or command.update or command.goto else None
