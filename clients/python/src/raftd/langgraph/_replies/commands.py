"""Makes a `Command` take effect once, and its resume value answer only the interrupt that was pending."""

import re
from collections.abc import AsyncGenerator
from contextlib import aclosing
from dataclasses import replace
from typing import Any, TypedDict

from langgraph.checkpoint.base import CheckpointTuple
from langgraph.checkpoint.serde.types import INTERRUPT, RESUME

from .guard import NO_TASK

INTERRUPT_ID = re.compile("[0-9a-f]{32}")


class Progress(TypedDict):
    """Of a thread's unfinished step, with its subgraphs."""

    waiting: dict[str, list[str]]
    """The tasks that have raised each pending interrupt."""
    answers: dict[str, int]
    """The number of stored resume values of each task."""
    updates: int
    """The number of stored writes of commands."""


async def progress_of(graph: Any, state: Any) -> Progress:
    progress = Progress(waiting={each.id: [] for each in state.interrupts}, answers={}, updates=0)
    address = state.config["configurable"]
    step = [saved] if (saved := await graph.checkpointer.aget_tuple(state.config)) else []
    thread = {"configurable": {"thread_id": address["thread_id"]}}
    newest_first: AsyncGenerator[CheckpointTuple, None] = graph.checkpointer.alist(thread)
    async with aclosing(newest_first):
        async for saved in newest_first:
            if saved.checkpoint["id"] == address.get("checkpoint_id"):
                break
            step.append(saved)
    for task, channel, value in (write for saved in step for write in saved.pending_writes or []):
        if task == NO_TASK:
            progress["updates"] += channel != RESUME
        elif channel == RESUME:
            progress["answers"][task] = len(value)
        elif channel == INTERRUPT:
            for interrupt in value:
                progress["waiting"].get(interrupt.id, []).append(task)
    return progress


def answers_of(command: Any, first: Progress) -> dict[str, Any] | None:
    """The resume values by the id of their interrupt. None if that is unknown, as after `update_state`."""
    value, waiting = command.resume, first["waiting"]
    if isinstance(value, dict) and all(INTERRUPT_ID.fullmatch(str(key)) for key in value):
        return {id: value[id] for id in value if id in waiting} if waiting else None
    return dict.fromkeys(waiting, value) if value is not None and len(waiting) == 1 else None


def bound(command: Any, first: Progress) -> Any:
    return command if (answers := answers_of(command, first)) is None else replace(command, resume=answers)


def remainder(command: Any, first: Progress, now: Progress) -> Any:
    """What an earlier attempt has not stored of the command."""
    answers = {
        id: value
        for id, value in (answers_of(command, first) or {}).items()
        if all(now["answers"].get(task) == first["answers"].get(task) for task in first["waiting"][id])
    }
    if now["updates"] > first["updates"]:
        command = replace(command, update=None, goto=())
    return replace(command, resume=answers or None) if answers or command.update or command.goto else None
