"""A batch of transcript entries as writes.

The SDK forks a transcript with one `append`, and drops a batch that keeps failing. So on a cluster without stages, a
batch that exceeds one write is split. Every entry has an id, which lets a retry continue where the last one stopped."""

from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from hashlib import sha256
from secrets import token_urlsafe

from claude_agent_sdk import SessionStoreEntry

from .. import Message, _json
from .._conversations import Conversation
from .._session_views import KnownIds
from .._session_writes import Write
from .._stages import StagingUnsupported, batched
from ._summaries import LARGEST_STATE

MAX_ID_BYTES = 512
PART_BYTES = 512 * 1024
"""Of a part with more than one entry."""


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


async def append(
    log: Conversation, messages: list[Message], complete: Callable[[KnownIds, Write], Awaitable[Write]]
) -> None:
    """Writes nothing if an entry is over a limit: the largest part is tried against the limits before the first."""
    with suppress(StagingUnsupported):
        return await log.append_new(messages, complete)
    parts = list(batched(((each, _size(each)) for each in messages), PART_BYTES))
    largest = max(parts, key=lambda part: sum(map(_size, part)))
    await log.check_limits(Write(append=largest, set=LARGEST_STATE))
    for part in parts:
        await log.append_new(part, complete)


def _size(message: Message) -> int:
    """As raftd counts it."""
    return len(_json.dumps(message.data).encode()) + len((message.id or "").encode())


def _uuid(entry: SessionStoreEntry) -> str | None:
    uuid = entry.get("uuid")
    with suppress(UnicodeEncodeError):
        if isinstance(uuid, str) and len(uuid.encode()) <= MAX_ID_BYTES:
            return uuid
    return None


def _digest(entries: Sequence[SessionStoreEntry]) -> bytes:
    return sha256(_json.dumps(entries).encode()).digest()
