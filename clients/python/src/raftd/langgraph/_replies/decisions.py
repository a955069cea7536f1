"""Binds a decision to the pause that the person saw.

A breakpoint has no id, so its decision is named `after-REPLY`. That reply notes the newest checkpoint as `paused_at`,
since it may have written none itself."""

import re
from contextlib import aclosing
from typing import Any

from langgraph.checkpoint.base import CheckpointTuple

from ..._adapters.conversations.output import Activity
from ..._adapters.conversations.run import Run
from .guard import REPLY
from .history import History, Lineage, parent_of
from .ledger import REJECTIONS, Ledger

AFTER = "after-"
EDITS = ("update", "fork")


async def pauses(run: Run, graph: Any, state: Any) -> list[Activity]:
    # A subgraph that has reached a breakpoint still lists the interrupt that was answered.
    ids = [each.id for each in state.interrupts if each.id != run.decides]
    if state.tasks and (not ids or state.metadata.get(REPLY) != run.id):
        _, newest = await newest_checkpoints(History(graph, state), None)
        await run.remember(paused_at=newest and newest.checkpoint["id"])
        ids = ids or [None]
    if ids:
        await Ledger(run, state.config["configurable"]["thread_id"]).add(run.id)
    return [{"type": "interrupt", "id": id} for id in ids]


def names_of(run: Run, activities: list[Activity]) -> list[str]:
    """The ids with which `resume` decides these pauses."""
    return [AFTER + run.id, *(each["id"] for each in activities if each["id"])]


async def current_names(history: History, state: Any) -> list[str]:
    """The same for the thread's pause, whichever reply has shown it."""
    _, newest = await newest_checkpoints(history, None)
    return [each.id for each in state.interrupts] + ([AFTER + _writer(newest)] if newest and _writer(newest) else [])


def attempts_of(run: Run) -> re.Pattern[str]:
    """Matches the ids of the replies that have attempted the run or its decision."""
    return re.compile(re.escape(run.decides) + r"(~\d+)?" if run.decides else re.escape(run.id))


async def newest_checkpoints(history: History, run: Run | None) -> tuple[set[str], CheckpointTuple | None]:
    """In all subgraphs: the ids of those that earlier attempts of the run or its decision wrote, and the one before.
    That is an edit only if the edited checkpoint was deleted."""
    ids: set[str] = set()
    other = None
    orphan = None
    async with aclosing(history.newest_first()) as newest_first:
        async for saved in newest_first:
            is_root = not saved.config["configurable"].get("checkpoint_ns")
            if orphan and saved.checkpoint["id"] < parent_of(orphan):
                break
            if is_root:
                orphan = saved if _is_edit(saved) and parent_of(saved) else None
            if run and attempts_of(run).fullmatch(_writer(saved)):
                ids.add(saved.checkpoint["id"])
            elif not _is_edit(saved):
                other = other or saved
                if is_root:
                    break
    return ids, other or orphan


async def objection(run: Run, history: History, newest: CheckpointTuple | None) -> str | None:
    """Why the decision does not count, if it is named after a reply whose pause the thread may have left."""
    if not (newest and run.decides and run.decides.startswith(AFTER)):
        return None
    paused = run.decides.removeprefix(AFTER)
    # The decisions that have followed the checkpoint's reply have paused at the same checkpoint.
    if (writer := _writer(newest)) and re.fullmatch(rf"({AFTER})*{re.escape(writer)}(~\d+)*", paused):
        return None
    if (notes := await run.notes_of(paused)) is None:
        return await _objection_to_label(paused, history, Ledger(run, newest.config["configurable"]["thread_id"]))
    current = [newest.checkpoint["id"], parent_of(newest)] if _is_edit(newest) else [newest.checkpoint["id"]]
    return None if notes.get("paused_at") in current else f"no checkpoint shows that reply {paused} is still paused"


async def _objection_to_label(name: str, history: History, ledger: Ledger) -> str | None:
    """For a name that no reply has now. It is a label only if the whole history and the ledger lack it."""
    has_left = f"the thread has left the pause of reply {name}"
    # A decision that ran nothing has paused without a checkpoint, and releases up to 0.10 kept no ledger.
    if name.startswith(AFTER):
        return has_left
    lineage = Lineage(history.may_begin_late)
    async with aclosing(history.newest_first()) as newest_first:
        async for saved in newest_first:
            if _writer(saved) == name:
                return has_left
            lineage.add(saved)
    if not lineage.is_whole:
        return f"the thread was pruned, so {name} may be the id of a reply that has expired"
    try:
        return has_left if await ledger.has(name) else None
    except REJECTIONS as error:
        return f"{name} may be the id of a deleted reply, and the token cannot check that ({error})"


def _is_edit(saved: CheckpointTuple) -> bool:
    return saved.metadata.get("source") in EDITS


def _writer(saved: CheckpointTuple) -> str:
    return str(saved.metadata.get(REPLY, ""))
