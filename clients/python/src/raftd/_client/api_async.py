"""What can be asked of a cluster."""

from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import AbstractAsyncContextManager
from functools import cached_property
from pathlib import Path
from typing import Self, overload

from .._core.access import Token
from .._core.arguments import check, list_of
from .._core.claims import Claim, Lease
from .._core.cluster import Cluster
from .._core.transport_async import AsyncTransport
from .._heaps.api_async import AsyncHeap, AsyncHeaps
from .._jobs.api_async import AsyncQueue
from .._kv import keys, transactions
from .._kv.keys import KeyValue, lifetime
from .._kv.transactions import Condition, Operation, TransactionResult
from .._leases import requests as leases
from .._leases import waits
from .._leases.holding_async import holding
from .._leases.requests import Holder, Terms, this_process
from .._leases.single_use_async import SingleUse
from .._logs import sessions
from .._logs.search import Match, MatchMode, matches
from .._logs.sessions import Order, SessionInfo
from .._replies import attachments
from .._watch import changes
from .._watch.api_async import AsyncWatch
from .._watch.events import Event, KeyChange
from .purge import purge
from .session_async import AsyncSession


class AsyncClient:
    """A client of a cluster, through any of its nodes. Threads, event loops and forked processes may share it.

    Each call takes at most `timeout` seconds in total, plus any `wait`, and fails over to another node when one fails.
    Every write accepts an `idempotency_key`: a retry with the same key, from any process, returns the first outcome.
    The cluster remembers a key for ten minutes, or for at least one minute under heavy load. `lease=` makes a write
    conditional on a Lease, or on its `claim` string.

    Concurrent calls queue for a bounded number of connections. That time counts against `timeout` only while the
    cluster is unavailable.

    The client learns the other members from a node that it reaches directly, and uses them when none of `nodes`
    serves. With `learn_members=False` it contacts only `nodes`."""

    def __init__(
        self,
        *nodes: str,
        token: Token | None = None,
        authority: str | Path | None = None,
        timeout: float = 10.0,
        learn_members: bool = True,
    ):
        check(token=token, authority=authority, timeout=timeout, learn_members=learn_members)
        self._transport = AsyncTransport(Cluster(nodes, token, authority, timeout, learn_members=learn_members))

    def __repr__(self) -> str:
        return f"{type(self).__name__}({', '.join(map(repr, self._transport.cluster.urls))})"

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Closes the connections. Leaving a `with` block also does."""
        self._transport.cluster.stop()
        await self._transport.close()

    # Keys

    async def get(self, key: str) -> KeyValue | None:
        """Returns the key's value and revision, or None if the key does not exist."""
        check(key=key)
        return await self._transport.call(keys.get(key))

    async def put(
        self,
        key: str,
        value: bytes | str,
        *,
        expected_revision: int | None = None,
        ttl: float | None = None,
        ends_with: Lease | str | None = None,
        lease: Claim | str | None = None,
        idempotency_key: str | None = None,
    ) -> int:
        """Sets the key and returns the new revision. With `expected_revision` it is a compare-and-swap, and raises
        Conflict unless the key is at that revision (0: it must not exist).

        The key is deleted after `ttl` seconds, or when the lease `ends_with` expires or is released, unless it is put
        again."""
        check(key=key, value=value, expected_revision=expected_revision, ttl=ttl, ends_with=ends_with)
        return await self._transport.call(
            keys.put(key, value, expected_revision, lifetime(ttl, ends_with)), lease, idempotency_key
        )

    async def delete(
        self,
        key: str,
        *,
        expected_revision: int | None = None,
        lease: Claim | str | None = None,
        idempotency_key: str | None = None,
    ) -> bool:
        """Deletes the key and returns whether it existed. Raises Conflict unless it is at `expected_revision`."""
        check(key=key, expected_revision=expected_revision)
        return await self._transport.call(keys.delete(key, expected_revision), lease, idempotency_key)

    async def delete_prefix(
        self, prefix: str, *, lease: Claim | str | None = None, idempotency_key: str | None = None
    ) -> int:
        """Deletes all keys with this prefix and returns their number. After a failure, some may remain."""
        check(prefix=prefix)
        counts = self._transport.items(keys.delete_prefix(prefix), lease, idempotency_key)
        return sum([count async for count in counts])

    def list(self, prefix: str = "", *, limit_per_page: int = 100) -> AsyncIterator[KeyValue]:
        """Iterates over the keys with this prefix, in order. Pages are fetched on demand, so the result is not a
        snapshot."""
        check(prefix=prefix, limit_per_page=limit_per_page)
        return self._transport.items(keys.page(prefix, limit_per_page))

    async def transaction(
        self,
        conditions: Sequence[Condition],
        then: Sequence[Operation],
        otherwise: Sequence[Operation] = (),
        *,
        ttl: float | None = None,
        ends_with: Lease | str | None = None,
        lease: Claim | str | None = None,
        idempotency_key: str | None = None,
    ) -> TransactionResult:
        """Atomically runs `then` if all conditions hold, and `otherwise` if not. `ttl` and `ends_with` apply to every
        key that it puts."""
        check(ttl=ttl, ends_with=ends_with)
        conditions = list_of("conditions", conditions, Condition, "Exists, Missing, RevisionIs or ValueIs")
        then = list_of("then", then, Operation, "Put, Delete or Get")
        otherwise = list_of("otherwise", otherwise, Operation, "Put, Delete or Get")
        return await self._transport.call(
            transactions.transaction(conditions, then, otherwise, lifetime(ttl, ends_with)), lease, idempotency_key
        )

    @overload
    def watch(
        self, prefix: str = "", *, from_revision: int | None = None, after: str | None = None
    ) -> AsyncWatch[KeyChange]: ...

    @overload
    def watch(
        self, *, session: str, from_revision: int | None = None, after: str | None = None, expand: bool = True
    ) -> AsyncWatch[Event]: ...

    def watch(
        self,
        prefix: str = "",
        *,
        session: str | None = None,
        from_revision: int | None = None,
        after: str | None = None,
        expand: bool = True,
    ) -> AsyncWatch[KeyChange] | AsyncWatch[Event]:
        """Watches the keys with this prefix, or exactly one `session` log, starting at `from_revision` or, by default,
        now. The entries of a `writer` appear in no watch: use `follow`.

        `after` is the `id` of a change. Save the id of the last change that you processed: a new watch resumes after
        it, so each change is delivered once. A large batch arrives as one SessionAppend for each entry, or with
        `expand=False` as one SessionExtend."""
        check(prefix=prefix, session=session, from_revision=from_revision, after=after, expand=expand)
        if session is not None:
            if prefix:
                raise ValueError("watch takes a prefix of keys or a session, not both")
            return AsyncWatch(self._transport, changes.of_session(session, from_revision, after, expand))
        return AsyncWatch(self._transport, changes.of_keys(prefix, from_revision, after))

    def feed(
        self,
        *,
        keys: str | None = None,
        sessions: str | None = None,
        heaps: str | None = None,
        from_revision: int | None = None,
        after: str | None = None,
        expand: bool = True,
    ) -> AsyncWatch[Event]:
        """Watches keys, session logs and heaps in one ordered stream. Pass a prefix for each kind that you want, or
        none for all changes. `from_revision`, `after` and `expand` are as for `watch`."""
        check(keys=keys, sessions=sessions, heaps=heaps, from_revision=from_revision, after=after, expand=expand)
        return AsyncWatch(self._transport, changes.of_all(keys, sessions, heaps, from_revision, after, expand))

    # Leases

    def lease(
        self,
        name: str,
        *,
        owner: str | None = None,
        ttl: float = 15.0,
        wait: float = 0.0,
        value: str = "",
        on_lost: Callable[[Lease], object] | None = None,
    ) -> AbstractAsyncContextManager[Lease]:
        """Holds the lease for the duration of a `with` block. Raises LeaseHeld if another owner holds it for more than
        `wait` seconds. `owner` defaults to a name for this process.

        The lease is renewed in the background and expires `ttl` seconds after the last renewal. `ttl` must be at least
        1, and more than 5 to survive the loss of a node. If the lease is lost, `on_lost` is called, writes with
        `lease=` fail, and both `lease.check()` and leaving the block raise LeaseLost. AsyncClient also cancels the
        block."""
        check(name=name, owner=owner, lease_ttl=ttl, wait=wait, lease_value=value, on_lost=on_lost)
        terms = Terms(name, owner or this_process(), ttl, value, wait)
        return SingleUse(name, holding(self._transport, terms, on_lost))

    async def holder(self, lease: str, *, after: int | None = None, wait: float = 0.0) -> Holder | None:
        """Returns the holder of the lease, or None if it is free. Waits up to `wait` seconds for a holder whose fencing
        token is not `after`."""
        check(name=lease, after_token=after, wait=wait)
        holder = await self._transport.call(leases.holder(lease, after, 0.0))
        if wait <= 0 or waits.is_next(holder, after):
            return holder
        return await self._transport.run(waits.next_holder(self._transport.cluster, lease, after, wait))

    def holders(self, prefix: str = "") -> AsyncIterator[Holder]:
        """Iterates over the holders of the leases with this prefix."""
        check(prefix=prefix)
        return self._transport.items(leases.holders(prefix))

    # Session logs and heaps

    def session(self, name: str) -> AsyncSession:
        """Returns the session log with this name. Its first write creates it."""
        check(name=name)
        return AsyncSession(self._transport, name)

    def sessions(self, prefix: str = "", *, order: Order = "name") -> AsyncIterator[str]:
        """Iterates over the names of the sessions with this prefix. With `order="changed"`, the most recently changed
        comes first. The logs of replies are omitted, unless the prefix contains `/@raftd/`."""
        check(prefix=prefix)
        return self._transport.items(attachments.visible_names(prefix, order))

    def session_details(
        self, prefix: str = "", *, order: Order = "name", state: bool = False
    ) -> AsyncIterator[SessionInfo]:
        """Like `sessions`, with the `info` of each. The log's state is included only with `state=True`."""
        check(prefix=prefix, state=state)
        return self._transport.items(attachments.visible_details(prefix, order, state))

    def search_sessions(self, text: str, prefix: str = "", *, match: MatchMode = "substring") -> AsyncIterator[Match]:
        """Iterates over the entries that contain this text, ignoring case. The most recently changed log comes
        first, and in it the newest entry. For a search box, pass `match="words"`: it finds all words in any order in
        messages and titles, and ignores accents, images, system prompts and reasoning."""
        check(text=text, prefix=prefix)
        return self._transport.items(matches(text, prefix, match))

    async def delete_sessions(
        self, prefix: str, *, lease: Claim | str | None = None, idempotency_key: str | None = None
    ) -> int:
        """Deletes all sessions with this prefix, which must not be empty, and returns their number. After a failure,
        some may remain."""
        check(session_prefix=prefix)
        counts = self._transport.items(sessions.delete_prefix(prefix), lease, idempotency_key)
        return sum([count async for count in counts])

    def heap(self, name: str) -> AsyncHeap:
        """The same as `heaps[name]`."""
        return self.heaps[name]

    @cached_property
    def heaps(self) -> AsyncHeaps:
        """`heaps[name]` is a heap, `heaps.list()` lists those with contents, and `heaps(tags)` finds them by tags."""
        return AsyncHeaps(self._transport)

    # Job queues

    def queue(self, name: str) -> AsyncQueue:
        """Returns the job queue with this name, which has no slash. Its first job creates it."""
        return AsyncQueue(self._transport, name)

    # Administration

    async def purge(self, timeout: float = 600.0) -> None:
        """Erases from every member all data that was deleted, overwritten or truncated, or has expired. Needs an
        administrator's token. Raises PurgeIncomplete if a poll after `timeout` seconds finds a member that is not done,
        or as soon as only members that need the operator remain."""
        check(timeout=timeout)
        if not timeout >= 0:
            raise ValueError(f"timeout must be 0 or more, not {timeout}")
        await self._transport.run(purge(self._transport.cluster, timeout))
