"""The replies of one conversation."""

from math import inf
from typing import TYPE_CHECKING, Any

from .. import _replies as replies
from .._pending import Framework, Pending
from . import logs
from .reply import AsyncReply
from .reply_log import ReplyLog

if TYPE_CHECKING:
    from .session import AsyncSession


class AsyncReplies:
    """The replies of a conversation that an agent framework stores. An adapter returns it."""

    def __init__(self, chat: "AsyncSession", conversation: str, framework: Framework | None = None):
        self._chat = chat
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
        """Returns the questions and incomplete texts that no job has passed to the framework yet, oldest first."""
        contents = await self._chat.read(empty_if_absent=True)
        return [Pending(**entry.data).message for entry in contents.entries]

    async def delete(self) -> None:
        """Deletes the logs of all replies, and a paused run. A running job raises ReplyEnded."""
        await logs.delete_attached(self._chat._transport, self._conversation)
