# Made of ../_async/replies.py by scripts/lib/sync_client.py: edit that.

"""The replies of one conversation."""

from math import inf
from typing import TYPE_CHECKING

from .. import _replies as replies
from . import logs
from .reply import Reply
from .reply_log import ReplyLog

if TYPE_CHECKING:
    from .session import Session


class Replies:
    """The replies of a conversation that an agent framework stores. An adapter returns it."""

    def __init__(self, chat: "Session", conversation: str):
        self._chat = chat
        self._conversation = conversation

    def reply(self, id: str, *, lease_ttl: float = 10.0, wait: float = inf) -> Reply:
        """Like `Session.reply`, but the framework stores the messages."""
        return Reply(ReplyLog(self._chat, self._conversation, id), lease_ttl, wait)

    def current_reply(self) -> Reply | None:
        """Like `Session.current_reply`."""
        while (chat := self._chat.info()) and (id := replies.pointer_of(chat.state)):
            reply = self.reply(id)
            if (reply._log.review(reply._log.log.info())).status == "open":
                return reply
        return None

    def delete(self) -> None:
        """Deletes the logs of all replies, and a paused run. A running job raises ReplyEnded."""
        logs.delete_attached(self._chat._transport, self._conversation)
