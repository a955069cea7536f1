# Made of ../_async/replies.py by scripts/lib/sync_client.py: edit that.

"""The replies of one conversation."""

from math import inf
from typing import Protocol

from .. import _replies as replies
from .._pending import Framework
from .log_handle import LogHandle
from .reply import Reply
from .reply_log import ReplyLog
from .transport import Transport


class NamedLog(Protocol):
    name: str
    _transport: Transport


class Replies:
    """The replies of a conversation that an agent framework stores. An adapter returns it."""

    def __init__(self, chat: NamedLog, conversation: str, framework: Framework | None = None):
        self._chat = LogHandle(chat._transport, chat.name)
        self._conversation = conversation
        self._framework = None if chat.name == conversation else framework or Framework()

    def reply(self, id: str, *, lease_ttl: float = 10.0, wait: float = inf) -> Reply:
        """Like `Session.reply`, but the framework stores the messages."""
        return Reply(ReplyLog(self._chat, self._conversation, id, self._framework), lease_ttl, wait)

    def current_reply(self) -> Reply | None:
        """Like `Session.current_reply`."""
        while (chat := self._chat.info()) and (id := replies.pointer_of(chat.state)):
            reply = self.reply(id)
            if (reply._log.review(reply._log.log.info())).status == "open":
                return reply
        return None
