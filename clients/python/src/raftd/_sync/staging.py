# Made of ../_async/staging.py by scripts/lib/sync_client.py: edit that.

"""An atomic write with any number of entries. Those that exceed one request are staged first."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace

from .. import _session_writes as writes
from .._errors import InvalidRequest, RaftdError
from .._lease import Claim
from .._session_writes import MAX_ENTRIES, StaleStage, Write, WriteResult
from .._stages import Stage, is_too_large, parts
from . import logs
from .cancellation import shielded
from .transport import Transport


def write(
    transport: Transport,
    name: str,
    change: Write,
    lease: Claim | str | None,
    revision: int | None,
    must_exist: bool = False,
) -> WriteResult:
    """Raises SessionChanged unless the log is at `revision`, or exists."""

    def commit(body: bytes) -> WriteResult:
        return transport.call(writes.write(name, body, revision, must_exist), lease)

    return write_with(commit, transport, name, change, lease, revision)


def write_with(
    commit: Callable[[bytes], WriteResult],
    transport: Transport,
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
            return commit(change.body)
        except InvalidRequest as error:
            # A node with a higher limit may have taken an earlier attempt.
            may_duplicate = error.outcome_unknown and change.truncate is None and revision is None
            if not is_too_large(error) or len(change.append) < 2 or may_duplicate:
                raise
    subject = f"write to session {name}"
    retries = logs.Retries(transport, subject)
    while True:
        head = logs.read(transport, name, "index,id", last=0)
        if revision not in (None, head.revision if head else 0):
            raise writes.changed(subject, head.revision if head else None)
        end = head.next_index if head else 0
        stage = Stage(name, end if change.truncate is None else min(change.truncate, end))
        try:
            offset = 0
            for part in parts(change.append):
                _add(transport, stage, offset, part, lease)
                offset += len(part)
                checkpoint()
            return commit(replace(change, stage=stage.id).body)
        except BaseException as error:
            # RuntimeError: the client is closed.
            with shielded(), suppress(RaftdError, RuntimeError):
                transport.call(stage.discard())
            if not isinstance(error, StaleStage):
                raise
        retries.pause()


def _add(transport: Transport, stage: Stage, offset: int, part: list[bytes], lease: Claim | str | None) -> None:
    """The cluster's --max-append-size is unknown, so a part that exceeds it is halved."""
    try:
        return transport.call(stage.add(offset, part), lease)
    except InvalidRequest as error:
        if not is_too_large(error) or len(part) == 1:
            raise
    middle = len(part) // 2
    _add(transport, stage, offset, part[:middle], lease)
    _add(transport, stage, offset + middle, part[middle:], lease)
