# Made of ../_async/client.py by scripts/lib/unasync: edit that.

"""What can be asked of a cluster."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager
from functools import cached_property
from pathlib import Path
from typing import Self

from .. import _changes as changes
from .. import _keys as keys
from .. import _leases as leases
from .. import _sessions as sessions
from .. import _transactions as transactions
from .. import _waits as waits
from .._access import Token
from .._arguments import check, list_of
from .._cluster import Cluster
from .._events import Event, KeyChange
from .._keys import KeyValue, lifetime
from .._lease import Claim, Lease
from .._leases import Holder, Terms, this_process
from .._sessions import Order, SessionInfo
from .._transactions import Condition, Operation, TransactionResult
from .heaps import Heap, Heaps
from .holding import holding
from .session import Session
from .transport import Transport
from .watch import Watch


class Client:
    """A cluster, through any of its nodes. Threads, event loops and forked processes may share it.

    Each call takes at most `timeout` seconds in all, beside a `wait`, and goes on at another node when one fails. Every
    write takes an `idempotency_key`: whoever repeats it within ten minutes under the same key, in any process, gets the
    first outcome. `lease=` makes a write depend on a Lease, or on the `claim` of one as text.

    Concurrent calls queue for a bounded number of connections. That time counts against `timeout` only while the
    cluster is unavailable."""

    def __init__(
        self,
        *nodes: str,
        token: Token | None = None,
        authority: str | Path | None = None,
        timeout: float = 10.0,
    ):
        check(token=token, authority=authority, timeout=timeout)
        self._transport = Transport(Cluster(nodes, token, authority, timeout))

    def __repr__(self) -> str:
        return f"{type(self).__name__}({', '.join(map(repr, self._transport.cluster.urls))})"

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes the connections. The end of a `with` does it, too."""
        self._transport.close()

    # Keys

    def get(self, key: str) -> KeyValue | None:
        """The value of the key, and the revision that made it. None if there is no such key."""
        check(key=key)
        return self._transport.call(keys.get(key))

    def put(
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
        """Returns the revision. Raises Conflict unless the key is at `expected_revision`; 0: it must not exist.

        The key is deleted after `ttl` seconds, or when the lease `ends_with` ends, unless it is put again."""
        check(key=key, value=value, expected_revision=expected_revision, ttl=ttl, ends_with=ends_with)
        return self._transport.call(
            keys.put(key, value, expected_revision, lifetime(ttl, ends_with)), lease, idempotency_key
        )

    def delete(
        self,
        key: str,
        *,
        expected_revision: int | None = None,
        lease: Claim | str | None = None,
        idempotency_key: str | None = None,
    ) -> bool:
        """Returns whether the key was there. Raises Conflict unless it is at `expected_revision`."""
        check(key=key, expected_revision=expected_revision)
        return self._transport.call(keys.delete(key, expected_revision), lease, idempotency_key)

    def delete_prefix(
        self, prefix: str, *, lease: Claim | str | None = None, idempotency_key: str | None = None
    ) -> int:
        """Deletes all keys with this prefix, and returns how many. If it fails some may be left."""
        check(prefix=prefix)
        return sum([count for count in self._transport.items(keys.delete_prefix(prefix), lease, idempotency_key)])

    def list(self, prefix: str = "", *, limit_per_page: int = 100) -> Iterator[KeyValue]:
        """The keys with this prefix, in order. Each page is read when it is needed, and is as new as that."""
        check(prefix=prefix, limit_per_page=limit_per_page)
        return self._transport.items(keys.page(prefix, limit_per_page))

    def transaction(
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
        """Does all of `then` if all conditions are met, else all of `otherwise`. `ttl` and `ends_with` are for all keys
        that it puts."""
        check(ttl=ttl, ends_with=ends_with)
        conditions = list_of("conditions", conditions, Condition, "Exists, Missing, RevisionIs or ValueIs")
        then = list_of("then", then, Operation, "Put, Delete or Get")
        otherwise = list_of("otherwise", otherwise, Operation, "Put, Delete or Get")
        return self._transport.call(
            transactions.transaction(conditions, then, otherwise, lifetime(ttl, ends_with)), lease, idempotency_key
        )

    def watch(
        self, prefix: str = "", *, from_revision: int | None = None, after: str | None = None
    ) -> Watch[KeyChange]:
        """The changes of the keys with this prefix: from this revision on, or from now on.

        `after` is the `id` of a change. Keep that of the last one that you are done with: a new watch goes on behind
        it, so that you get each change once."""
        check(prefix=prefix, from_revision=from_revision, after=after)
        return Watch(self._transport, changes.of_keys(prefix, from_revision, after))

    def feed(
        self,
        *,
        keys: str | None = None,
        sessions: str | None = None,
        heaps: str | None = None,
        from_revision: int | None = None,
        after: str | None = None,
    ) -> Watch[Event]:
        """The changes of keys, session logs and heaps in one order. Give a prefix for each kind that you want,
        or none for everything. `from_revision` and `after` are those of `watch`."""
        check(keys=keys, sessions=sessions, heaps=heaps, from_revision=from_revision, after=after)
        return Watch(self._transport, changes.of_all(keys, sessions, heaps, from_revision, after))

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
    ) -> AbstractContextManager[Lease]:
        """Holds the lease while the body of a `with` runs. Raises LeaseHeld if somebody else has it, and does not let
        go within `wait` seconds. The owner is this process, unless it has another name.

        It is renewed meanwhile, and ends `ttl` seconds after the last renewal: at least 1, and more than 5 to survive
        the loss of a node. When it is lost, `on_lost` is called, writes with `lease=` fail, and `lease.check()` raises
        LeaseLost, as leaving the body does. With AsyncClient the body is cancelled, too."""
        check(name=name, owner=owner, lease_ttl=ttl, wait=wait, lease_value=value, on_lost=on_lost)
        return holding(self._transport, Terms(name, owner or this_process(), ttl, value, wait), on_lost)

    def holder(self, lease: str, *, after: int | None = None, wait: float = 0.0) -> Holder | None:
        """Who holds this lease: None, if nobody does. Waits up to `wait` seconds until somebody holds it, and not the
        owner of the token `after`."""
        check(name=lease, after_token=after, wait=wait)
        holder = self._transport.call(leases.holder(lease, after, 0.0))
        if wait <= 0 or waits.is_next(holder, after):
            return holder
        return self._transport.carry_out(waits.next_holder(self._transport.cluster, lease, after, wait))

    def holders(self, prefix: str = "") -> Iterator[Holder]:
        """Who holds the leases with this prefix."""
        check(prefix=prefix)
        return self._transport.items(leases.holders(prefix))

    # Session logs and heaps

    def session(self, name: str) -> Session:
        """The session with this name. It begins with its first write."""
        check(name=name)
        return Session(self._transport, name)

    def sessions(self, prefix: str = "", *, order: Order = "name") -> Iterator[str]:
        """The names of the sessions with this prefix. With `order="changed"` the most recently changed comes first."""
        check(prefix=prefix)
        return self._transport.items(sessions.names(prefix, order=order))

    def session_details(self, prefix: str = "", *, order: Order = "name", state: bool = False) -> Iterator[SessionInfo]:
        """The same with the `info` of each. It includes the log's state only with `state=True`."""
        check(prefix=prefix, state=state)
        return self._transport.items(sessions.details(prefix, order, state))

    def delete_sessions(
        self, prefix: str, *, lease: Claim | str | None = None, idempotency_key: str | None = None
    ) -> int:
        """Deletes all sessions with this prefix, which must not be empty, and returns how many. If it fails some may be
        left."""
        check(session_prefix=prefix)
        counts = self._transport.items(sessions.delete_prefix(prefix), lease, idempotency_key)
        return sum([count for count in counts])

    def heap(self, name: str) -> Heap:
        """The same as `heaps[name]`."""
        return self.heaps[name]

    @cached_property
    def heaps(self) -> Heaps:
        """`heaps[name]` is a heap, `heaps.list()` lists those with contents, and `heaps(tags)` finds them by tags."""
        return Heaps(self._transport)
