"""Decides what an attempt passes to the graph.

The first attempt notes the checkpoint at which it begins as `base`, the keys of other messages that are not part of
its answer as `known`, and a command's `progress`, or that it `asks` a question and which calls stay `unapproved`."""

import logging
from collections.abc import Mapping
from copy import copy
from dataclasses import replace
from hashlib import sha256
from re import Pattern
from typing import Any, NamedTuple

from langchain_core.runnables import RunnableConfig
from langgraph.types import Command

from ..._adapters.conversations.run import Run
from ..._replies.pending import Pending, merged
from .._saver.saver import nothing_to_resume
from . import commands, decisions, messages
from .guard import REPLY
from .history import History
from .pauses import Pauses
from .unapproved import unapproved_calls

_log = logging.getLogger("raftd.langgraph")

OUTDATED = "the decision is outdated, and was not carried out"


class Attempt(NamedTuple):
    input: Any
    checkpoint: str | None
    """Where it begins, if not at the latest."""
    known: list[str]
    """The keys of the messages that are not part of the answer."""
    has_work: bool = True

    @property
    def continues(self) -> bool:
        return _continues(self.input)


def position_of(state: Any) -> tuple[int, str]:
    asked = sha256(repr([(each.id, each.value) for each in state.interrupts]).encode()).hexdigest()
    return len(messages.listed(state.values)), asked


def address(thread: str, checkpoint: str | None = None) -> RunnableConfig:
    """With a checkpoint's id, a state lacks the writes of its unfinished step."""
    at = {"checkpoint_id": checkpoint, "checkpoint_ns": ""} if checkpoint else {}
    return {"configurable": {"thread_id": thread, **at}}


class Inputs:
    def __init__(self, run: Run, graph: Any, state: Any, pauses: Pauses, durability: str | None):
        self._run = run
        self._pauses = pauses
        self._graph = graph
        self._state = state
        self._thread: str = state.config["configurable"]["thread_id"]
        self._latest: str | None = state.config["configurable"].get("checkpoint_id")
        self._history = History(graph, state, durability)
        self.undecided: set[str] = set()
        """See `Guard.undecided`."""
        self.unlisted: Pattern[str] | None = None
        """See `Guard.unlisted`."""

    async def attempt(self, input: Any, checkpoint: str | None) -> Attempt:
        run = self._run
        pending = await run.pending(self._count_stored, self._last_answers)
        has_checkpoint = run.is_rerun and (self._state.metadata or {}).get(REPLY) == run.id
        newest = None
        if run.is_rerun or run.decides:
            self.undecided, newest = await decisions.newest_checkpoints(self._history, run)
            self.unlisted = None if self._history.is_complete else decisions.attempts_of(run)
        if "base" not in run.notes and (has_checkpoint or run.start[1] != position_of(self._state)[1]):
            # Release 0.7 has begun the reply.
            known = messages.keys(messages.listed(self._state.values)[: run.start[0]])
            return Attempt(None, None, known, self._has_work({}))
        if has_checkpoint:
            return Attempt(None, None, await self._known(input), self._has_work({}))
        # What was said after an edited message is discarded.
        pending = [each for each in pending if not checkpoint or checkpoint == self._latest or each.reply == run.id]
        if _continues(input) and all(each.is_partial for each in pending):
            await run.deliver(run.id, [])
            is_latest = checkpoint in (None, self._latest)
            if is_latest and (objection := await decisions.objection(run, self._history, newest)):
                if not self._answers_by_id(input):
                    await self._report(objection)
                    return Attempt(None, None, messages.keys(messages.of_state(self._state)), has_work=False)
                await self._keep_breakpoints()
            return await self._continuation(input, checkpoint)
        self.undecided.clear()
        self.unlisted = None
        return await self._question(None if _continues(input) else input, checkpoint, pending)

    async def _continuation(self, command: Any, checkpoint: str | None) -> Attempt:
        run, state = self._run, self._state
        if checkpoint not in (None, self._latest):
            state = await self._graph.aget_state(address(self._thread, checkpoint), subgraphs=True)
            if command is None:
                await run.note_question()
                await self._withdraw_pause()
        if command and command.resume is not None and state.created_at is None:
            raise nothing_to_resume(self._thread)
        if not run.decides and await self._is_decision(command, state):
            await run.note_decision()
        now = command and await commands.progress_of(self._graph, state)
        answers = command and commands.answers_of(command, run.notes.get("progress") or now)
        if not answers and commands.is_for_interrupt(run, command) and state is self._state:
            if "base" not in run.notes and (state.interrupts or not state.tasks):
                await run.writer._set({"reason": OUTDATED})
            await self._keep_breakpoints()
        if "base" not in run.notes:
            base = checkpoint or self._latest
            stored = messages.keys(await self._messages_at(base))
            written = [] if checkpoint and not command else messages.without(messages.of_state(state), stored)
            shown = messages.keys([*written, *await self._unapplied_input(state)])
            await run.remember(base=base, known=shown, progress=now)
            return Attempt(command if answers is None else replace(command, resume=answers), checkpoint, stored + shown)
        known = await self._known(None)
        if command is None or not self._latest:
            return Attempt(command, checkpoint, known)
        rest = commands.remainder(command, answers or {}, run.notes["progress"], now)
        if state is not self._state:
            return Attempt(rest, checkpoint, known)
        return Attempt(rest, None, known, rest is not None or self._has_work(answers or {}))

    async def _is_decision(self, command: Any, state: Any) -> bool:
        """Whether it answers an interrupt or passes a breakpoint, rather than continue a stopped run."""
        if command and command.resume is not None:
            return True
        is_unfinished = state is self._state and state.tasks and self._latest
        return bool(is_unfinished) and await self._pauses.runs_since_pause(str(self._latest)) == 0

    async def _report(self, objection: str) -> None:
        """It is no error, since anybody can click an old button. Readers can tell the reply from a success."""
        await self._run.writer._set({"reason": OUTDATED})
        _log.warning(
            "thread %s: the decision %s runs nothing: %s. To pass the current pause, call resume(%r), or start() a "
            "reply without a question, and run its job.",
            self._thread,
            self._run.decides,
            objection,
            decisions.AFTER + self._run.id,
        )

    def _answers_by_id(self, command: Any) -> bool:
        """Whether it names an interrupt that was pending at the first attempt."""
        first = self._run.notes.get("progress")
        waiting = first["waiting"] if first else [each.id for each in self._state.interrupts]
        return commands.names_interrupts(command) and any(id in command.resume for id in waiting)

    async def _keep_breakpoints(self) -> None:
        """The answer to an earlier interrupt decides no breakpoint."""
        step = await commands.unfinished_step(self._graph, self._state)
        self.undecided |= {each.checkpoint["id"] for each in step if each.metadata.get("source") == "loop"}

    async def _question(self, input: Any, checkpoint: str | None, pending: list[Pending]) -> Attempt:
        run, base = self._run, checkpoint or self._latest
        stored = await self._messages_at(base)
        channel = self._graph.channels.get("messages")
        if channel is None:
            await run.deliver(run.id, [])
            if input is None:
                raise ValueError(f"thread {self._thread}: the graph has no `messages`. Pass its input to stream_reply.")
            pending = []
        unapproved = await self._withdraw_pause()
        given = messages.listed(input)
        added = [each.message for each in pending if each.reply != run.id]
        added += merged([each.message for each in pending if each.reply == run.id], given, messages.content_of)
        if added and (self._state.tasks or checkpoint) and type(channel).__name__ not in ("LastValue", "NoneType"):
            turn = messages.after_last_question(stored)
            unfinished = [] if checkpoint else await self._unfinished_step(stored)
            added = messages.without(
                messages.with_all_results(turn + unfinished + added, unapproved), messages.keys(turn)
            )
        others = messages.keys(messages.without(added, messages.keys(given)))
        await run.remember(base=base, known=others, asks=True, unapproved=unapproved)
        if pending:
            await run.deliver(run.id, pending)
        known = messages.keys(stored + added)
        return Attempt(input if added == given else _with_messages(input, added), checkpoint, known)

    async def _withdraw_pause(self) -> list[str]:
        """Returns the ids of the tool calls that have waited for it."""
        if not (self._state.tasks and self._latest):
            return []
        await self._pauses.note_question(
            await decisions.current_names(self._history, self._state), self._run.writer.lease
        )
        runs = await self._pauses.runs_since_pause(self._latest)
        return await unapproved_calls(self._graph, self._state, self._history, runs)

    async def _unfinished_step(self, stored: list[Any]) -> list[Any]:
        """Its messages, which new input would discard."""
        written = messages.without(messages.of_state(self._state, only_shared=True), messages.keys(stored))
        return await self._unapplied_input(self._state) or written

    async def _unapplied_input(self, state: Any) -> list[Any]:
        if (state.metadata or {}).get("source") != "input":
            return []
        saved = await self._graph.checkpointer.aget_tuple(state.config)
        return messages.listed(saved.checkpoint["channel_values"].get("__start__"))

    def _has_work(self, answers: Mapping[str, Any]) -> bool:
        """False if the run has finished, or only waits for answers that it was not given."""
        unfinished = [task for task in self._state.tasks if task.result is None]
        if not unfinished:
            return bool(self._state.tasks)
        return any(not task.interrupts or any(each.id in answers for each in task.interrupts) for task in unfinished)

    async def _known(self, input: Any) -> list[str]:
        stored = await self._messages_at(self._run.notes["base"])
        return [*messages.keys(stored + messages.listed(input)), *self._run.notes["known"]]

    async def _messages_at(self, checkpoint: str | None) -> list[Any]:
        if checkpoint is None:
            return []
        if checkpoint == self._latest and not self._state.tasks:
            return messages.listed(self._state.values)
        return messages.listed((await self._graph.aget_state(address(self._thread, checkpoint))).values)

    async def _count_stored(self, reply: str, delivered: list[Pending]) -> int:
        return len(delivered) if await self._history.has_reply(reply) else 0

    async def _last_answers(self) -> list[str] | None:
        if (self._state.metadata or {}).get("source") == "update" and (parent := self._state.parent_config):
            before = await self._messages_at(parent["configurable"]["checkpoint_id"])
            if before and before[-1] not in messages.listed(self._state.values):
                return None
        turn = messages.after_last_question(messages.of_state(self._state, only_shared=True))
        return [item for each in turn for item in messages.public(each) if isinstance(item, str)]


def _continues(input: Any) -> bool:
    return input is None or isinstance(input, Command)


def _with_messages(input: Any, added: list[Any]) -> Any:
    if input is None or isinstance(input, Mapping):
        return {**(input or {}), "messages": added}
    changed = copy(input)
    object.__setattr__(changed, "messages", added)
    return changed
