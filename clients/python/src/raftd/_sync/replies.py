# Made of ../_async/replies.py by scripts/lib/sync_client.py: edit that.

"""The replies of one conversation."""

from collections.abc import Sequence
from contextlib import suppress
from math import inf
from typing import Any, Protocol

from .. import _replies as replies
from .._arguments import list_of
from .._errors import SessionChanged
from .._pending import Framework, Pending, has_question
from .._session_writes import Write
from .._transactions import Delete, Put
from . import logs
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

    def resume(
        self,
        id: str,
        *,
        keys: Sequence[Put | Delete] = (),
        keep_partial: bool = False,
        timeout: float = 60.0,
        log_ttl: float = 3600.0,
    ) -> Reply | None:
        """Starts the reply that continues a paused run, without superseding another. `id` names what is decided, such
        as a tool call. A repeated call returns the same reply while that is open, and a new one if it did not complete.

        Returns None if that reply is complete, a question is pending, or another reply stays open for 5 seconds. The
        other arguments are those of `Reply.start`."""
        state = replies.initial_state(keep_partial, timeout, log_ttl) | {"decides": id}
        write = Write(keys=list_of("keys", keys, Put | Delete, "Put or Delete"))
        reply = self.reply(id)
        attempt = 1
        retries = logs.Retries(self._chat.transport, f"start reply {reply.name}")
        while True:
            self.current_reply()  # settles one that has ended
            seen = self._chat.read(empty_if_absent=True)
            while (status := replies.outcome_of(reply._log.log.info()).status) in replies.INCOMPLETE:
                attempt += 1
                reply = self.reply(f"{id}~{attempt}")
            if status == "complete" or has_question(seen):
                return None
            if (current := replies.pointer_of(seen.state)) is None or current == reply.id:
                with suppress(SessionChanged):
                    reply._log.start(write, state, log_ttl, seen.revision, False)
                    return reply
                retries.pause()
            elif not self.reply(current)._ends_soon():
                return None

    def pending(self) -> list[dict[str, Any]]:
        """Returns the questions and incomplete texts that wait for a job, oldest first. After a stop or a crash, the
        framework may already have the first ones; the next job skips those."""
        contents = self._chat.read(empty_if_absent=True)
        return [Pending(**entry.data).message for entry in contents.entries]

    def delete(self) -> None:
        """Deletes the logs of all replies, pending messages and a paused run. A running job raises ReplyEnded."""
        logs.delete_attached(self._chat.transport, self._conversation)
