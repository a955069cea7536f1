"""The ids of transcript entries, which let the SDK retry a batch."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from hashlib import sha256
from secrets import token_urlsafe

from claude_agent_sdk import SessionStoreEntry

from .. import Message
from .._base import json as _json

MAX_ID_BYTES = 512


class Identifier:
    """Gives each entry an id: its uuid, or else a random one, which is reused only when a failed batch is retried."""

    def __init__(self) -> None:
        self._failed: dict[str, tuple[bytes, str]] = {}
        """By log: the digest of the last batch, if it failed, and the stem of its random ids."""

    @contextmanager
    def identified(self, log: str, entries: Sequence[SessionStoreEntry]) -> Iterator[list[Message]]:
        digest, stem = self._failed.pop(log, (None, ""))
        if digest is None or digest != _digest(entries):
            stem = token_urlsafe(12)
        try:
            yield [Message(entry, _uuid(entry) or f"{stem}.{position}") for position, entry in enumerate(entries)]
        except BaseException:
            with suppress(TypeError, ValueError):
                self._failed[log] = (_digest(entries), stem)
            raise


def _uuid(entry: SessionStoreEntry) -> str | None:
    uuid = entry.get("uuid")
    with suppress(UnicodeEncodeError):
        if isinstance(uuid, str) and len(uuid.encode()) <= MAX_ID_BYTES:
            return uuid
    return None


def _digest(entries: Sequence[SessionStoreEntry]) -> bytes:
    return sha256(_json.dumps(entries).encode()).digest()
