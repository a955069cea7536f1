"""The requests of a log's bound writer, one at a time.

Batches have no Idempotency-Key, since they would fill the cluster's table of keys. Instead, If-Match admits at most one
attempt, and the log's next index shows whether one was admitted: nobody else can append to a bound log."""

from contextlib import suppress
from dataclasses import replace

from .._base.errors import InvalidRequest, LogClosed, LogHasWriter, SessionChanged, Unavailable
from .._core.arguments import UNSET, Unset
from .._core.claims import Claim, Lease
from .._core.cluster import Cluster
from .._core.retries import Retries
from .._core.steps import Steps, answer_to, fenced
from .._http.messages import Call
from . import sessions, writes
from .following import stopped
from .sessions import SessionInfo
from .stages import is_too_large
from .writes import Write, WriteResult

DEFAULT_TTL_SECONDS = 3600.0


class Binding:
    def __init__(self, cluster: Cluster, name: str, lease: Lease):
        self.lease = lease
        self.subject = f"write to session {name}"
        self.next_index = 0
        self._cluster = cluster
        self._name = name
        self.revision = 0
        self._epoch = 0

    def bind(self, ttl: float | None | Unset, take_over: bool, if_exists: bool) -> Steps[float | None]:
        """Returns the log's TTL. Without `ttl`, a new log gets the default, and an existing one keeps its own."""
        retries = Retries(self._cluster, self.subject)
        info = (yield from self._bindable(take_over, if_exists)) if if_exists else None
        while True:
            given = DEFAULT_TTL_SECONDS if ttl is UNSET and info is None else ttl
            call = writes.write(self._name, Write(ttl=given, as_writer=True).body, (info and info.revision) or 0)
            if (yield from self._attempt(call, self.lease)):
                return (info.ttl if info else None) if given is UNSET else given
            yield retries.pause()
            info = yield from self._bindable(take_over, if_exists)

    def _bindable(self, take_over: bool, if_exists: bool) -> Steps[SessionInfo | None]:
        info = yield from self._info()
        if info is None and if_exists:
            raise writes.changed(self.subject, None)
        if info is not None and info.writer is not None and not take_over:
            raise LogHasWriter(
                f"{self.subject}: another writer left the log unfinished. Nothing was changed: pass take_over=True "
                "to continue or truncate it."
            )
        return info

    def append(self, entries: list[bytes]) -> Steps[None]:
        """The cluster's --max-append-size is unknown, so a batch that exceeds it is halved."""
        try:
            return (
                yield from self._commit(b'{"writer":true,"append":[%b]}' % b",".join(entries), len(entries), self.lease)
            )
        except InvalidRequest as error:
            if not is_too_large(error) or len(entries) == 1 or error.outcome_unknown:
                raise
        middle = len(entries) // 2
        yield from self.append(entries[:middle])
        yield from self.append(entries[middle:])

    def change(self, write: Write) -> Steps[None]:
        """Truncates, sets the state or closes. Closing also releases the lease."""
        claim = self.lease.ending if write.close else self.lease
        yield from self._commit(replace(write, as_writer=True).body, 0, claim, needs_key=True)

    def renew(self) -> Steps[None]:
        """Restarts the log's TTL, and detects a stop. Whether an outage ends an idle writer is up to its lease."""
        with suppress(Unavailable):
            yield from self._commit(Write(as_writer=True).body, 0, self.lease)

    def _commit(self, body: bytes, count: int, claim: Claim, needs_key: bool = False) -> Steps[None]:
        """`count` is the number of entries that `body` appends."""
        retries = Retries(self._cluster, self.subject)
        while True:
            call = replace(writes.write(self._name, body, self.revision), needs_key=needs_key)
            if (yield from self._attempt(call, claim)) or (yield from self._has_landed(count)):
                return
            yield retries.pause()

    def _attempt(self, call: Call[WriteResult], claim: Claim) -> Steps[bool]:
        """False if the log is at another revision."""
        try:
            result = yield from fenced(call, claim)
        except SessionChanged:
            return False
        except LogClosed:
            yield from self._info()
            raise
        self.revision = result.revision
        self._epoch = result.epoch
        self.next_index = result.next_index
        return True

    def _has_landed(self, count: int) -> Steps[bool]:
        """Adopts the log's revision. Raises SessionChanged unless the log is still this writer's."""
        info = yield from self._info()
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

    def _info(self) -> Steps[SessionInfo | None]:
        """Raises Stopped if the log is."""
        info = yield from answer_to(sessions.info(self._name))
        if info is not None and info.closed is not None and info.closed.stopped:
            raise stopped(self.subject, info.closed) from None
        return info
