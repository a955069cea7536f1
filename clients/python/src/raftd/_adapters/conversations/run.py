"""A framework's run in a reply's job: what it is asked, what its readers get, and what a rerun needs to know."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Hashable, Iterable, Sequence
from contextlib import asynccontextmanager
from dataclasses import replace
from typing import Any, Literal, get_args

from ..._base.errors import ReplyError
from ..._core.claims import Lease
from ..._logs.operations import Log
from ..._logs.sessions import Entry
from ..._logs.writes import Write
from ..._replies.api_async import AsyncReply
from ..._replies.ciphers import seal_piece, unseal_entries
from ..._replies.job import read_pending, write_if_current
from ..._replies.layout import is_decided, text_of
from ..._replies.pending import DELIVERY, Pending, entry_of, unstored_text
from ..._replies.pieces import RUN
from ..fence import can_check, fencing
from .output import MAX_PIECE_CHARACTERS, Activity, Item, Output

ShowResult = Literal["if_text", "if_empty", "always", "never"]


class Structured(str):
    """The text of a result that was not returned as a string. It may be a record for the application."""


class Run:
    """An adapter reports its framework's events here, from any task, and last calls `finish`."""

    def __init__(self, reply: AsyncReply, state: dict[str, Any], position: Any, show_result: ShowResult):
        self.id = reply.id
        self.show_result = show_result
        self.decides: str | None = state.get("decides")
        """The id that `resume` got, if that has started the reply."""
        self.is_rerun = "mark" in state
        self.start = state.get("mark", position)
        """The conversation's position before the first attempt."""
        self.notes: dict[str, Any] = dict(state.get("notes", {}))
        self.writer = reply._writer
        self.cipher = reply._log.cipher
        self.has_finished = False
        self._reply = reply
        self._transport = reply._transport
        self._log = reply._log
        self._output = Output()
        self._writing = asyncio.Lock()
        self._written: set[int] = set()
        """The indexes of the output's entries. The job and its tools may write others."""
        self._if_empty: list[Item] = []
        """The output if the job ends without text."""
        self._pauses: Sequence[Activity] = ()
        """Those that must follow the text with which the job ends."""
        self._first_pause = 0
        """The index of its entry."""
        self._pending: list[Pending] = []
        self._is_delivering = False
        self._has_asked = "asks" in state
        self._is_decided = is_decided(state)
        self._is_queued = "job" in state

    def failure(self, reason: str, is_transient: bool) -> Exception:
        """For an error that the framework reports without raising it. A queue retries a provider's outage."""
        return ConnectionError(reason) if is_transient and self._is_queued else ReplyError(reason)

    async def remember(self, **notes: Any) -> None:
        """Stores small JSON values for a rerun, unencrypted. Raises if the reply has ended or was taken over."""
        self.notes |= notes
        await self.writer._set({"notes": dict(self.notes)})

    async def note_question(self) -> None:
        """Lets `resume` see that the run answers a newer question, once that is no longer pending."""
        if not (self._has_asked or "asks" in self.notes):
            await self.remember(asks=True)

    async def note_decision(self) -> None:
        """Makes newer questions wait for a reply from `start` whose job has brought a decision."""
        if not self._is_decided:
            await self.writer._set({"decided": True})
            self._is_decided = True

    async def notes_of(self, reply: str) -> dict[str, Any] | None:
        """Of another reply of the conversation. None once that has expired."""
        info = await self._transport.run(Log(self._transport.cluster, f"{self._log.chat.name}/{reply}").info())
        return None if info is None else dict((info.state or {}).get("notes", {}))

    # Input

    async def pending(
        self,
        count_stored: Callable[[Any, list[Pending]], Awaitable[int]],
        last_answers: Callable[[], Awaitable[Iterable[str] | None]],
    ) -> list[Pending]:
        """Returns the messages that the framework lacks, oldest first.

        `count_stored` gets the arguments of an unconfirmed `deliver`, and returns how many of its messages are stored.
        `last_answers` returns the public texts after the last stored question, which a partial text must not repeat,
        or None if the application has removed the turn to which that text belongs."""
        if self._log.framework is None:
            return []
        messages, delivery = await self._transport.run(read_pending(self._log))
        count = 0
        if delivery:
            count = await count_stored(delivery["position"], messages[: delivery["count"]])
        rest = messages[count:]
        if rest and rest[0].is_partial:
            answers = await last_answers()
            text = "" if answers is None else unstored_text(rest[0].message["content"], answers)
            rest[:1] = [replace(rest[0], message=rest[0].message | {"content": text})] if text else []
        if delivery or rest != messages:
            await self._store_pending(rest)
        self._pending = list(rest)
        return rest

    async def deliver(self, position: Any, messages: Sequence[Pending]) -> None:
        """Call it before the framework gets the messages, with its present position. Other pending ones are dropped."""
        if not all(each.is_partial for each in messages):
            await self.note_question()
        if self._pending and list(messages) != self._pending:
            await self._store_pending(messages)
        if self._pending:
            # A write of its own, since a question may fill one.
            delivery = {"position": position, "count": len(messages)}
            await self._transport.run(write_if_current(self._log, Write(set={DELIVERY: delivery}), self.writer.lease))
            self._is_delivering = True

    async def confirm_delivery(self) -> None:
        """Call it once the framework has stored them. The end of the run does."""
        if self._is_delivering:
            await self._store_pending([])

    async def _store_pending(self, messages: Sequence[Pending]) -> None:
        """Others append only for a waiting reply, or after they have released the job's lease."""
        write = Write(0, [entry_of(each, self.cipher) for each in messages], unset=[DELIVERY])
        await self._transport.run(write_if_current(self._log, write, self.writer.lease))
        self._pending = list(messages)
        self._is_delivering = False

    # Output

    async def extend(self, id: Hashable, text: str) -> None:
        """Adds a model's tokens to a message."""
        self._output.extend(id, text)
        await self._write()

    async def complete(self, id: Hashable, text: str | None = None) -> None:
        """Ends a message. `text` is its whole text, whether or not it was streamed."""
        self._output.complete(id, text)
        await self._write()

    async def withdraw(self, id: Hashable) -> None:
        """Removes a message, such as that of a failed model call."""
        await self.complete(id, "")

    async def add(self, activity: Activity) -> None:
        self._output.add(activity)
        await self._write()

    async def reconcile(self, stored: Iterable[Item]) -> None:
        """Leaves readers with exactly these messages and activities. A rerun begins with it too."""
        self._output.reconcile(stored)
        await self._write()

    async def finish(self, items: Sequence[Item], *result: str, pauses: Sequence[Activity] = ()) -> None:
        """Like `reconcile`. `result` is an answer that no model has addressed to the user, such as a tool's."""
        if self.show_result == "if_text":
            result = tuple(each for each in result if not isinstance(each, Structured))
        if self.show_result in ("if_text", "if_empty") and any(result):
            # The job may still write its own version of the result.
            self._if_empty = [*items, *result]
            await self.reconcile(items)
            if pauses and not await self._has_text():
                self._pauses = pauses
                self._first_pause = self.writer.next_index
        await self.reconcile([*items, *(result if self.show_result == "always" else ()), *pauses])

    async def before_completion(self) -> None:
        if self._if_empty and not await self._has_text():
            if self._pauses:
                # Readers have the pauses already, and the result precedes them.
                self._output.reconcile([])
            await self.reconcile([*self._if_empty, *self._pauses])
        elif self._pauses:
            await self._move_pauses_to_end()

    async def _move_pauses_to_end(self) -> None:
        entries = [each for each in await self._stored() if each.index >= self._first_pause]
        await self.writer.truncate(self._first_pause)
        for each in sorted(entries, key=lambda each: each.index in self._written):
            await self.writer.write(each.data)

    async def _has_text(self) -> bool:
        return bool(text_of(unseal_entries(self.cipher, await self._stored())).strip())

    async def _stored(self) -> list[Entry]:
        await self.writer.flush()
        return (await self._transport.run(self._log.log.read())).entries

    async def _write(self) -> None:
        async with self._writing:
            needs_reset, pieces = self._output.take()
            if needs_reset and self._written:
                await self._remove_output()
            token = RUN.set(self)
            try:
                for piece in pieces:
                    await self._reply.write(piece)
            finally:
                RUN.reset(token)

    async def store(self, data: Any) -> None:
        """Takes the output back from the reply's `write`. Text is split only here, so a wrapper sees it whole."""
        size = MAX_PIECE_CHARACTERS
        for piece in [data[at : at + size] for at in range(0, len(data), size)] if isinstance(data, str) else [data]:
            await self.writer.write(seal_piece(self.cipher, piece))
            self._written.add(self.writer.next_index - 1)

    async def _remove_output(self) -> None:
        first, others = min(self._written), []
        if len(self._written) < self.writer.next_index - first:
            entries = await self._stored()
            others = [each.data for each in entries if each.index > first and each.index not in self._written]
        await self.writer.truncate(first)
        self._written.clear()
        for data in others:
            await self.writer.write(data)


@asynccontextmanager
async def framework_run(
    reply: AsyncReply, lease: Lease | None, position: Any, show_result: ShowResult = "if_text"
) -> AsyncIterator[Run]:
    """Makes a stop release the lease, and the run's files depend on it. `position` is a JSON value that says where the
    conversation ends."""
    if show_result not in get_args(ShowResult):
        raise ValueError(f'show_result must be "if_text", "if_empty", "always" or "never", not {show_result!r}')
    if any(each.has_finished for each in reply._runs):
        raise RuntimeError(f"reply {reply.name}: it has had its run. Start another reply for the next one.")
    if reply._runs:
        await reply._writer.truncate()
    cluster = reply._transport.cluster
    is_fenced = lease is not None and await reply._transport.run(can_check(cluster, lease))
    info = await reply._transport.run(reply._log.log.info())
    run = Run(reply, (info and info.state) or {}, position, show_result)
    reply._runs.append(run)
    if lease is not None:
        reply._fenced.append((lease.name, lease.token))
    await run.writer._set({"mark": run.start, "leases": list(reply._fenced)})
    with fencing(lease if is_fenced else None, cluster):
        yield run
        await run.confirm_delivery()
    run.has_finished = True
