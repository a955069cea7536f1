"""The replies of one conversation."""

from math import inf
from typing import Any, Protocol

from .. import _replies as replies
from .._pending import Framework, Pending
from . import logs
from .log_handle import LogHandle
from .reply import AsyncReply
from .reply_log import ReplyLog
from .transport import AsyncTransport


class NamedLog(Protocol):
    name: str
    _transport: AsyncTransport


class AsyncReplies:
    """The replies of a conversation that an agent framework stores. An adapter returns it."""

    def __init__(self, chat: NamedLog, conversation: str, framework: Framework | None = None):
        self._chat = LogHandle(chat._transport, chat.name)
        self._conversation = conversation
        self._framework = None if chat.name == conversation else framework or Framework()

    def reply(self, id: str, *, lease_ttl: float = 10.0, wait: float = inf) -> AsyncReply:
        """Like `Session.reply`, but the framework stores the messages."""
        return AsyncReply(ReplyLog(self._chat, self._conversation, id, self._framework), lease_ttl, wait)

    async def current_reply(self) -> AsyncReply | None:
        """Like `Session.current_reply`."""
        while (chat := await self._chat.info()) and (id := replies.pointer_of(chat.state)):
            reply = self.reply(id)
            if (await reply._log.review(await reply._log.log.info())).status == "open":
                return reply
        return None

    async def pending(self) -> list[dict[str, Any]]:
        """Returns the questions and incomplete texts that wait for a job, oldest first. After a stop or a crash, the
        framework may already have the first ones; the next job skips those."""
        contents = await self._chat.read(empty_if_absent=True)
        return [Pending(**entry.data).message for entry in contents.entries]

    async def delete(self) -> None:
        """Deletes the logs of all replies, pending messages and a paused run. A running job raises ReplyEnded."""
        await logs.delete_attached(self._chat.transport, self._conversation)
