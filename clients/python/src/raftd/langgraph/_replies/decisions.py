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
from .history import History

AFTER = "after-"
EDITS = ("update", "fork")
WORD = re.compile(r"[a-z]*[g-z][a-z]*(?![A-Za-z0-9])")
"""Unlike a number or a hexadecimal id."""


async def pauses(run: Run, graph: Any, state: Any) -> list[Activity]:
    ids = [each.id for each in state.interrupts]
    if ids and commands.numbers_interrupts(run):
        progress = await commands.progress_of(graph, state)
        ids = [commands.numbered(id, progress) for id in ids]
    # A subgraph that has reached a breakpoint still lists the interrupt that was answered.
    ids = [id for id in ids if id != run.decides]
    if state.tasks and (not ids or state.metadata.get(REPLY) != run.id):
        _, newest = await newest_checkpoints(History(graph, state), None)
        await run.remember(paused_at=newest and newest.checkpoint["id"])
        ids = ids or [None]
    return [{"type": "interrupt", "id": id} for id in ids]


def attempts_of(run: Run) -> re.Pattern[str]:
    """Matches the ids of the replies that have attempted the run or its decision."""
    return re.compile(re.escape(run.decides) + r"(~\d+)?" if run.decides else re.escape(run.id))


async def newest_checkpoints(history: History, run: Run | None) -> tuple[set[str], CheckpointTuple | None]:
    """In all subgraphs: the ids of those that earlier attempts of the run or its decision wrote, and the one before."""
    ids: set[str] = set()
    other = None
    async with aclosing(history.newest_first()) as newest_first:
        async for saved in newest_first:
            if run and attempts_of(run).fullmatch(_writer(saved)):
                ids.add(saved.checkpoint["id"])
            elif saved.metadata.get("source") not in EDITS:
                other = other or saved
                if not saved.config["configurable"].get("checkpoint_ns"):
                    break
    return ids, other


async def is_outdated(run: Run, history: History, newest: CheckpointTuple | None) -> bool:
    """Whether it is named after a reply whose pause the thread may have left."""
    if not (newest and run.decides and run.decides.startswith(AFTER)):
        return False
    paused = run.decides.removeprefix(AFTER)
    # The decisions that have followed the checkpoint's reply have paused at the same checkpoint.
    if (writer := _writer(newest)) and re.fullmatch(rf"({AFTER})*{re.escape(writer)}(~\d+)*", paused):
        return False
    if (notes := await run.notes_of(paused)) is not None:
        return newest.checkpoint["id"] != notes.get("paused_at")
    return await _may_be_reply(paused, history)


async def _may_be_reply(name: str, history: History) -> bool:
    """False for a label such as `review`. The checkpoints of an expired reply may be deleted, so a label must also
    begin with a word, and with another one than the newest reply id that lacks `after-`."""
    if name.startswith(AFTER) or not (word := WORD.match(name)):
        return True
    async with aclosing(history.newest_first()) as newest_first:
        async for saved in newest_first:
            is_edit = saved.metadata.get("source") in EDITS
            if not is_edit and not (reply := _writer(saved)).startswith(AFTER):
                return reply.startswith(word[0]) or await history.has_reply(name)
    return True


def _writer(saved: CheckpointTuple) -> str:
    return str(saved.metadata.get(REPLY, ""))
