"""Binds a decision to the pause that the person saw.

A breakpoint has no id, so its decision is named `after-REPLY`. That reply notes the newest checkpoint as `paused_at`,
since it may have written none itself."""

import re
from contextlib import aclosing
from typing import Any

from langgraph.checkpoint.base import CheckpointTuple

from ..._conversations.output import Activity
from ..._conversations.run import Run
from . import commands
from .guard import REPLY

AFTER = "after-"


async def pauses(run: Run, graph: Any, state: Any) -> list[Activity]:
    ids = [each.id for each in state.interrupts]
    if ids and commands.numbers_interrupts(run):
        progress = await commands.progress_of(graph, state)
        ids = [commands.numbered(id, progress) for id in ids]
    # A subgraph that has reached a breakpoint still lists the interrupt that was answered.
    ids = [id for id in ids if id != run.decides]
    if state.tasks and not ids:
        _, newest = await newest_checkpoints(graph, state, None)
        await run.remember(paused_at=newest and newest.checkpoint["id"])
        ids = [None]
    return [{"type": "interrupt", "id": id} for id in ids]


async def newest_checkpoints(graph: Any, state: Any, run: Run | None) -> tuple[set[str], CheckpointTuple | None]:
    """In all subgraphs: the ids of those that earlier attempts of the run or its decision wrote, and the one before."""
    own = run and (re.escape(run.decides) + r"(~\d+)?" if run.decides else re.escape(run.id))
    ids: set[str] = set()
    other = None
    thread = {"configurable": {"thread_id": state.config["configurable"]["thread_id"]}}
    async with aclosing(graph.checkpointer.alist(thread)) as newest_first:
        async for saved in newest_first:
            if own and re.fullmatch(own, saved.metadata.get(REPLY, "")):
                ids.add(saved.checkpoint["id"])
            elif saved.metadata.get("source") not in ("update", "fork"):
                other = other or saved
                if not saved.config["configurable"].get("checkpoint_ns"):
                    break
    return ids, other


async def is_outdated(run: Run, newest: CheckpointTuple | None) -> bool:
    """Whether it decides a breakpoint that the thread has left."""
    if not (newest and run.decides and run.decides.startswith(AFTER)):
        return False
    paused = run.decides.removeprefix(AFTER)
    return paused != newest.metadata.get(REPLY) and newest.checkpoint["id"] != await run.note_of(paused, "paused_at")
