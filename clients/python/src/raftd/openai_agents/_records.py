"""JSON values that a reply's job keeps beside the conversation, each in a log `CONVERSATION/@raftd/replies/@NAME`."""

import json
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from agents.memory import OpenAIResponsesCompactionSession, Session

from .. import AsyncSession, LogClosed, Message, SessionInfo
from .._base.tasks_async import despite_cancellation
from .._logs.writes import Write, changed
from .._replies.ciphers import Cipher
from .._replies.layout import log_name
from ._paused import pieces_of
from ._session import RaftdSession

REPLY_STATE = {"timeout": 60, "keep_partial": False}
"""With the name and state of a reply, all clients omit a log from listings, and delete it with the conversation."""


class Store:
    """The held conversation, and the wrapper through which the runner uses it."""

    def __init__(self, held: RaftdSession, session: Session | None, reply_cipher: Cipher | None):
        self.held = held
        self.session = held if session is None else session
        layers = list(_layers(self.session))
        ciphers = (getattr(each, "cipher", None) for each in layers)
        self.cipher: Cipher | None = next(filter(None, ciphers), reply_cipher)
        is_plain = all(each is held or type(each) is OpenAIResponsesCompactionSession for each in layers)
        self.may_copy_items = self.cipher is not None or (is_plain and not held._is_customized)
        """False if the application's own wrapper may encrypt or redact them."""
        self._chat = held._conversations.client.session(held.name)
        self._last_info: SessionInfo | None = None

    async def position(self) -> list[int]:
        """The conversation's epoch and next index."""
        info = self._last_info = await self._chat.info()
        return [0, 0] if info is None else [info.epoch or 0, info.next_index]

    async def items_since(self, index: int) -> list[Any]:
        _, end = await self.position()
        return await self.session.get_items(end - index) if end > index else []

    async def save(self, name: str, value: Any, ttl: float | None = None) -> None:
        """Replaces a record atomically. Its TTL is at most the conversation's."""
        if (info := self._last_info or await self._chat.info()) is None:
            return
        # Readers may ask for any reply id, but never get an entry that has an id.
        entries = [Message(piece, str(id)) for id, piece in enumerate(pieces_of(json.dumps(value), self.cipher))]
        state = REPLY_STATE | {"is_encrypted": self.cipher is not None}
        write = Write(0, entries, state, ttl=min(filter(None, (ttl, info.ttl)), default=None))
        await despite_cancellation(self._write(name, write))

    async def load(self, name: str) -> Any:
        """None if the record is absent, or encrypted with another key, like an item of an EncryptedSession."""
        contents = await self._log(name).read(empty_if_absent=True)
        if not (text := "".join(entry.data for entry in contents.entries if entry.id is not None)):
            return None
        if not contents.state["is_encrypted"]:
            return json.loads(text)
        # InvalidToken is in an optional package.
        with suppress(Exception):
            return self.cipher and json.loads(self.cipher.decrypt(text.encode()))
        return None

    async def delete(self, name: str) -> None:
        await self._log(name).delete(lease=self.held._claim)

    async def _write(self, name: str, write: Write) -> None:
        log = self._log(name)
        try:
            await log._transport.run(log._log.write(write, lease=self.held._claim, must_exist=False))
        except LogClosed:
            # A reply has had the record's name as its id.
            await self.delete(name)
            await log._transport.run(log._log.write(write, lease=self.held._claim, must_exist=False))
        # Afterwards, so that the record does not outlive a concurrent erasure.
        if await self._chat.info() is None:
            await log.delete()
            raise changed(f"write to session {self.held.name}", None)

    def _log(self, name: str) -> AsyncSession:
        return self.held._conversations.client.session(log_name(self.held.name, f"@{name}"))


def _layers(session: object) -> Iterator[object]:
    while session is not None:
        yield session
        session = getattr(session, "underlying_session", None)
