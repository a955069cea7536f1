"""An atomic write with any number of entries. Those that exceed one request are staged first."""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import replace

from .. import _session_writes as writes
from .._errors import InvalidRequest, RaftdError
from .._lease import Claim
from .._session_writes import MAX_ENTRIES, StaleStage, Write, WriteResult
from .._stages import Stage, is_too_large, parts
from . import logs
from .cancellation import shielded
from .transport import AsyncTransport


async def write(
    transport: AsyncTransport,
    name: str,
    change: Write,
    lease: Claim | str | None,
    revision: int | None,
    must_exist: bool = False,
) -> WriteResult:
    """Raises SessionChanged unless the log is at `revision`, or exists."""

    async def commit(body: bytes) -> WriteResult:
        return await transport.call(writes.write(name, body, revision, must_exist), lease)

    return await write_with(commit, transport, name, change, lease, revision)


async def write_with(
    commit: Callable[[bytes], Awaitable[WriteResult]],
    transport: AsyncTransport,
    name: str,
    change: Write,
    lease: Claim | str | None,
    revision: int | None,
    checkpoint: Callable[[], None] = lambda: None,
) -> WriteResult:
    """`commit` sends the body of the one request that changes the log. Nothing is staged unless the log is at
    `revision`. `checkpoint` is called after each staged part, and raises to abandon the write."""
    if len(change.append) <= MAX_ENTRIES:
        try:
            return await commit(change.body)
        except InvalidRequest as error:
            # A node with a higher limit may have taken an earlier attempt.
            may_duplicate = error.outcome_unknown and change.truncate is None and revision is None
            if not is_too_large(error) or len(change.append) < 2 or may_duplicate:
                raise
    subject = f"write to session {name}"
    retries = logs.Retries(transport, subject)
    while True:
        head = await logs.read(transport, name, "index,id", last=0)
        if revision not in (None, head.revision if head else 0):
            raise writes.changed(subject, head.revision if head else None)
        end = head.next_index if head else 0
        stage = Stage(name, end if change.truncate is None else min(change.truncate, end))
        try:
            offset = 0
            for part in parts(change.append):
                await _add(transport, stage, offset, part, lease)
                offset += len(part)
                checkpoint()
            return await commit(replace(change, stage=stage.id).body)
        except BaseException as error:
            # RuntimeError: the client is closed.
            with shielded(), suppress(RaftdError, RuntimeError):
                await transport.call(stage.discard())
            if not isinstance(error, StaleStage):
                raise
        await retries.pause()


async def _add(
    transport: AsyncTransport, stage: Stage, offset: int, part: list[bytes], lease: Claim | str | None
) -> None:
    """The cluster's --max-append-size is unknown, so a part that exceeds it is halved."""
    try:
        return await transport.call(stage.add(offset, part), lease)
    except InvalidRequest as error:
        if not is_too_large(error) or len(part) == 1:
            raise
    middle = len(part) // 2
    await _add(transport, stage, offset, part[:middle], lease)
    await _add(transport, stage, offset + middle, part[middle:], lease)
