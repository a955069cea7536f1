"""The write with which `start` adds pending questions to a framework's conversation."""

from contextlib import suppress
from dataclasses import replace

from .._base.errors import Forbidden
from .._core.arguments import UNSET, Unset
from .._core.steps import Steps
from .._logs.operations import Log
from .._logs.views import SessionContents
from .._logs.writes import Write, encoded
from . import layout as replies
from . import pending, pieces
from .ciphers import ENCRYPTED, missing_cipher
from .pending import PENDING_TTL, Framework


class Questions:
    def __init__(self, pointer: Log, conversation: str, framework: Framework):
        self._pointer = pointer
        self._conversation = Log(pointer.cluster, conversation)
        self._framework = framework

    def checked(self, question: Write, reply: str, is_conditional: bool) -> Steps[Write]:
        """Converts the messages to pending entries. Raises for what no job could pass on."""
        framework = self._framework
        if question.truncate is not None or question.set or question.unset or is_conditional:
            raise ValueError(
                f"reply {replies.log_name(self._conversation.name, reply)}: the framework writes the conversation, so "
                "start() cannot edit or check it. Omit truncate, set, unset, if_revision and if_exists."
            )
        if question.ttl is not UNSET and question.ttl is not None and not question.ttl >= 1:
            raise ValueError(f"ttl must be at least 1 second, or None, not {question.ttl}")
        messages = [framework.pending(reply, each) for each in question.append]
        if messages and not framework.cipher and (yield from self._is_encrypted()):
            raise missing_cipher(self._conversation.name)
        size = max(map(pending.stored_size, encoded(pending.entry_of(each, None) for each in messages)), default=0)
        if size > pieces.UNCHECKED_BYTES:
            yield from self._pointer.check_size(pieces.entry_of(" " * size))
        return replace(question, append=[pending.entry_of(each, framework.cipher) for each in messages])

    def with_ttl(self, question: Write, chat: SessionContents, may_add: bool, reply_ttl: float) -> Steps[Write]:
        """`may_add` is true if the log may get entries before the reply has ended."""
        if question.append or chat.entries or may_add:
            question = replace(question, set={**question.set, PENDING_TTL: (yield from self._ttl(question.ttl, chat))})
        return pending.starting(question, chat, reply_ttl)

    def _ttl(self, given: float | None | Unset, chat: SessionContents) -> Steps[float | None]:
        if given is not UNSET:
            return None if given is None else float(given)
        if known := self._framework.ttl or chat.state.get(PENDING_TTL):
            return float(known)
        # The token may be for the replies alone.
        with suppress(Forbidden):
            if conversation := (yield from self._conversation.info()):
                return conversation.ttl
        return None

    def _is_encrypted(self) -> Steps[bool]:
        """Whether the last message is."""
        if is_encrypted := self._framework.is_encrypted:
            if waiting := (yield from self._pointer.read(last=1)).entries:
                return ENCRYPTED in waiting[0].data
            with suppress(Forbidden):
                return any(is_encrypted(each.data) for each in (yield from self._conversation.read(last=1)).entries)
        return False
