# Made of ../_async/binding.py by scripts/lib/sync_client.py: edit that.

"""The requests of a log's bound writer, one at a time.

Batches have no Idempotency-Key, since they would fill the cluster's table of keys. Instead, If-Match admits at most one
attempt, and the log's next index shows whether one was admitted: nobody else can append to a bound log."""

from contextlib import suppress
from dataclasses import replace

from .. import _session_writes as writes
from .. import _sessions as sessions
from .._errors import InvalidRequest, LogClosed, LogHasWriter, SessionChanged, Unavailable
from .._following import stopped
from .._lease import Claim, Lease
from .._messages import Call
from .._session_writes import Write, WriteResult
from .._sessions import SessionInfo
from .._stages import is_too_large
from .logs import Retries
from .transport import Transport


class Binding:
    def __init__(self, transport: Transport, name: str, lease: Lease):
        self.lease = lease
        self.subject = f"write to session {name}"
        self.next_index = 0
        self._transport = transport
        self._name = name
        self.revision = 0
        self._epoch = 0

    def bind(self, ttl: float | None, take_over: bool, if_exists: bool) -> None:
        body = Write(ttl=ttl, as_writer=True).body
        retries = Retries(self._transport, self.subject)
        revision = self._bindable_revision(take_over, if_exists) if if_exists else 0
        while not self._attempt(writes.write(self._name, body, revision), self.lease):
            retries.pause()
            revision = self._bindable_revision(take_over, if_exists)

    def _bindable_revision(self, take_over: bool, if_exists: bool) -> int:
        info = self._info()
        if info is None and if_exists:
            raise writes.changed(self.subject, None)
        if info is not None and info.writer is not None and not take_over:
            raise LogHasWriter(
                f"{self.subject}: another writer left the log unfinished. Nothing was changed: pass take_over=True "
                "to continue or truncate it."
            )
        return (info and info.revision) or 0

    def append(self, entries: list[bytes]) -> None:
        """The cluster's --max-append-size is unknown, so a batch that exceeds it is halved."""
        try:
            return self._commit(b'{"writer":true,"append":[%b]}' % b",".join(entries), len(entries), self.lease)
        except InvalidRequest as error:
            if not is_too_large(error) or len(entries) == 1 or error.outcome_unknown:
                raise
        middle = len(entries) // 2
        self.append(entries[:middle])
        self.append(entries[middle:])

    def change(self, write: Write) -> None:
        """Truncates, sets the state or closes. Closing also releases the lease."""
        claim = self.lease.ending if write.close else self.lease
        self._commit(replace(write, as_writer=True).body, 0, claim, needs_key=True)

    def renew(self) -> None:
        """Restarts the log's TTL, and detects a stop. Whether an outage ends an idle writer is up to its lease."""
        with suppress(Unavailable):
            self._commit(Write(as_writer=True).body, 0, self.lease)

    def _commit(self, body: bytes, count: int, claim: Claim, needs_key: bool = False) -> None:
        """`count` is the number of entries that `body` appends."""
        retries = Retries(self._transport, self.subject)
        while True:
            call = replace(writes.write(self._name, body, self.revision), needs_key=needs_key)
            if self._attempt(call, claim) or self._has_landed(count):
                return
            retries.pause()

    def _attempt(self, call: Call[WriteResult], claim: Claim) -> bool:
        """False if the log is at another revision."""
        try:
            result = self._transport.call(call, claim)
        except SessionChanged:
            return False
        except LogClosed:
            self._info()
            raise
        self.revision = result.revision
        self._epoch = result.epoch
        self.next_index = result.next_index
        return True

    def _has_landed(self, count: int) -> bool:
        """Adopts the log's revision. Raises SessionChanged unless the log is still this writer's."""
        info = self._info()
        if info is None or info.revision is None:
            raise SessionChanged(f"{self.subject}: the log was deleted or has expired. Stop the work.", revision=None)
        added = info.next_index - self.next_index
        is_bound = info.writer is not None and info.writer.token == self.lease.token
        if not is_bound or info.epoch != self._epoch or added not in (0, count):
            message = f"{self.subject}: the log was replaced or taken over. Stop the work."
            raise SessionChanged(message, revision=info.revision)
        self.revision = info.revision
        self.next_index = info.next_index
        return added > 0

    def _info(self) -> SessionInfo | None:
        """Raises Stopped if the log is."""
        info = self._transport.call(sessions.info(self._name))
        if info is not None and info.closed is not None and info.closed.stopped:
            raise stopped(self.subject, info.closed) from None
        return info
