"""The replies of a conversation that an agent framework stores. Only adapters have them, so they are asynchronous."""

from collections.abc import Sequence
from contextlib import suppress
from math import inf
from typing import Any

from .. import _replies as replies
from .._arguments import list_of
from .._errors import SessionChanged
from .._operations.log import Log
from .._operations.reply_log import ReplyLog, current_id
from .._operations.steps import Retries
from .._pending import Framework, Pending, has_question
from .._session_writes import Write
from .._transactions import Delete, Put
from .reply import AsyncReply
from .session import AsyncSession

ENDING_SECONDS = 5.0


class AsyncReplies:
    """The replies of a conversation that an agent framework stores. An adapter returns it."""

    def __init__(self, chat: AsyncSession, conversation: str, framework: Framework | None = None):
        self._transport = chat._transport
        self._chat = chat
        self._conversation = conversation
        self._framework = None if chat.name == conversation else framework or Framework()

    def reply(self, id: str, *, lease_ttl: float = 10.0, wait: float = inf) -> AsyncReply:
        """Like `Session.reply`, but the framework stores the messages."""
        log = ReplyLog(self._chat._log, self._conversation, id, self._framework)
        return AsyncReply(self._transport, log, lease_ttl, wait)

    async def current_reply(self) -> AsyncReply | None:
        """Like `Session.current_reply`."""
        id = await self._transport.run(current_id(self._chat._log, self._conversation, self._framework))
        return None if id is None else self.reply(id)

    async def resume(
        self,
        id: str,
        *,
        keys: Sequence[Put | Delete] = (),
        keep_partial: bool = False,
        timeout: float = 60.0,
        log_ttl: float = 3600.0,
    ) -> AsyncReply | None:
        """Starts the reply that continues a paused run, without superseding another. `id` names what is decided, such
        as a tool call. A repeated call returns the same reply while that is open, and a new one if it did not complete.

        Returns None if that reply is complete, a question is pending, or another reply stays open for 5 seconds. The
        other arguments are those of `Reply.start`."""
        state = replies.initial_state(keep_partial, timeout, log_ttl) | {"decides": id}
        write = Write(keys=list_of("keys", keys, Put | Delete, "Put or Delete"))
        reply = self.reply(id)
        attempt = 1
        retries = Retries(self._transport.cluster, f"start reply {reply.name}")
        while True:
            await self.current_reply()  # settles one that has ended
            seen = await self._chat.read(empty_if_absent=True)
            while (status := await self._status(reply.id)) in replies.INCOMPLETE:
                attempt += 1
                reply = self.reply(f"{id}~{attempt}")
            if status == "complete" or has_question(seen):
                return None
            if (current := replies.pointer_of(seen.state)) is None or current == reply.id:
                with suppress(SessionChanged):
                    await self._transport.run(reply._log.start(write, state, log_ttl, seen.revision, False))
                    return reply
                await self._transport.execute(retries.pause())
            elif not await self._ends_soon(current):
                return None

    async def pending(self) -> list[dict[str, Any]]:
        """Returns the questions and incomplete texts that wait for a job, oldest first. After a stop or a crash, the
        framework may already have the first ones; the next job skips those."""
        contents = await self._chat.read(empty_if_absent=True)
        return [Pending(**entry.data).message for entry in contents.entries]

    async def delete(self) -> None:
        """Deletes the logs of all replies, pending messages and a paused run. A running job raises ReplyEnded."""
        await self._transport.run(Log(self._transport.cluster, self._conversation).delete_attached())

    async def _ends_soon(self, id: str) -> bool:
        """A decision may arrive before the end of the reply that has asked for it."""
        async for _ in self.reply(id).events(duration=ENDING_SECONDS):
            pass
        return await self._status(id) != "open"

    async def _status(self, id: str) -> replies.ReplyStatus:
        return replies.outcome_of(await self._transport.run(self.reply(id)._log.log.info())).status
