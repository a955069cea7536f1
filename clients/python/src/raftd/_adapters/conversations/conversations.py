"""The logs of one adapter, and holding one of them for a run."""

import asyncio
import logging
from collections import OrderedDict
from collections.abc import AsyncIterator, Callable, Iterable
from contextlib import asynccontextmanager
from dataclasses import replace
from math import inf
from typing import Any, TypeVar
from urllib.parse import quote, unquote
from weakref import WeakValueDictionary

from ..._base.errors import RaftdError
from ..._base.tasks_async import despite_cancellation
from ..._client.api_async import AsyncClient
from ..._core.arguments import check
from ..._core.claims import Claim, Lease
from ..._http.messages import Answer, Call, Page
from ..._logs import sessions
from ..._logs.sessions import SessionInfo
from ..._replies.layout import pointer_log
from ..._replies.pending import Framework, plain_question
from ..replies import AsyncReplies
from .conversation import Conversation

T = TypeVar("T")

LeaseSource = Claim | str | Callable[[str], Claim | str | None] | None
"""A lease, its claim, or a function of the session id that returns one."""

MAX_CACHED_LOGS = 1024
RETRY_SECONDS = 0.25
"""After a failed renewal of a TTL."""
EXPIRY_ERROR_SECONDS = 90.0
"""A log can expire so much before its `expires_in`: the cluster's clock ticks every 30 s, and a new leader can advance
it by 60 s."""
SHORT_EXPIRY_SECONDS = 120.0
"""A log that expires sooner is renewed before the run starts."""
LOCAL_ATTEMPTS = 2
"""A follower applies a lease's grant a moment after it has relayed the response."""


def escaped(id: str) -> str:
    """An id as part of a name. It has no slash, so the prefix of `a` does not match `a/b`."""
    if not isinstance(id, str):
        raise TypeError(f"an id must be a str, not {type(id).__name__}")
    return quote(id, safe="", errors="surrogatepass")


def unescaped(part: str) -> str:
    return unquote(part, errors="surrogatepass")


class Conversations:
    def __init__(self, client: AsyncClient, prefix: str, ttl: float | None, lease: LeaseSource):
        if not isinstance(client, AsyncClient):
            raise TypeError(f"client must be a raftd.AsyncClient, not {type(client).__name__}")
        check(session_prefix=prefix, session_ttl=ttl, lease=None if callable(lease) else lease)
        if ttl is not None and not ttl >= 1:
            raise ValueError(f"ttl must be at least 1 second, or None, not {ttl}")
        self.client = client
        self.prefix = prefix
        self.ttl = ttl
        self.held: Lease | None = None
        """The lease of `exclusive`, in the instance that it yields."""
        self._unrenewed: set[str] = set()
        """The held logs that have a TTL, and that the run has neither written nor renewed."""
        self._lease = lease
        self._logs: OrderedDict[str, Conversation] = OrderedDict()
        self._turns: WeakValueDictionary[tuple[asyncio.AbstractEventLoop, str], asyncio.Lock] = WeakValueDictionary()

    def name(self, *ids: str) -> str:
        """The prefix and the escaped ids, with slashes between the ids. With "" last it ends in a slash."""
        return self.prefix + "/".join(map(escaped, ids))

    def ids(self, name: str) -> list[str]:
        """The inverse of `name`."""
        return [unescaped(part) for part in name.removeprefix(self.prefix).split("/")]

    def lease_of(self, session_id: str) -> Claim | str | None:
        """What a write to this conversation depends on."""
        return self._lease(session_id) if callable(self._lease) else self._lease

    def log(self, name: str, session_id: str) -> Conversation:
        """The same object for a name, as long as it is among the most recently used."""
        log = self._logs.pop(name, None) or Conversation(
            self.client._transport,
            name,
            self.ttl,
            lambda: self.lease_of(session_id),
            self.held is not None,
            self._unrenewed.discard,
        )
        self._logs[name] = log
        if len(self._logs) > MAX_CACHED_LOGS:
            self._logs.popitem(last=False)
        return log

    def replies(
        self, name: str, question: Callable[[Any], dict[str, Any]] = plain_question, **fields: Any
    ) -> AsyncReplies:
        """`fields` are the others of `Framework`."""
        return AsyncReplies(self.client.session(pointer_log(name)), name, Framework(self.ttl, question, **fields))

    def turn(self, name: str) -> asyncio.Lock:
        """Makes concurrent calls on one log run in the order in which they were made."""
        return self._turns.setdefault((asyncio.get_running_loop(), name), asyncio.Lock())

    async def delete_all(self, prefix: str, session_id: str) -> None:
        """Deletes the logs whose names begin so."""
        await self.client.delete_sessions(prefix, lease=self.lease_of(session_id))
        self._forget(lambda name: name.startswith(prefix))

    @asynccontextmanager
    async def exclusive(
        self,
        name: str,
        *,
        wait: float,
        lease_ttl: float,
        owner: str | None,
        on_lost: Callable[[Lease], object] | None,
        is_prefix: bool = False,
    ) -> AsyncIterator["Conversations"]:
        """Holds the lease with the log's name, and yields a copy whose writes depend on it. Meanwhile it renews the TTL
        of the log, or with `is_prefix` of all logs whose names begin so. Each TTL restarts at least once, at the latest
        before the release. The rest is as in `AsyncClient.lease`."""
        if self._lease is not None:
            raise ValueError(f"session {name} has a lease already, and a write takes only one: omit exclusive()")
        async with self.client.lease(name, owner=owner, ttl=lease_ttl, wait=wait, on_lost=on_lost) as lease:
            held = Conversations(self.client, self.prefix, self.ttl, lease)
            held.held = lease
            expiring = await held._expiring(name, is_prefix, lease.token)
            held._unrenewed.update(log.name for log in expiring)
            pause = await held._renew(expiring, SHORT_EXPIRY_SECONDS)
            keeper = asyncio.create_task(held._keep(name, is_prefix, pause), name=f"TTL of {name}")
            try:
                yield held
            finally:
                keeper.cancel()
                # What this instance saw before the run is out of date.
                self._forget(lambda other: other.startswith(name) if is_prefix else other == name)
                if held._unrenewed and not lease.lost:
                    await despite_cancellation(held._renew_remaining(lease))
                await asyncio.wait([keeper])

    def _forget(self, is_chosen: Callable[[str], bool]) -> None:
        for log in list(self._logs.values()):
            if is_chosen(log.name):
                log.forget()

    async def _keep(self, name: str, is_prefix: bool, pause: float) -> None:
        while pause < inf:
            await asyncio.sleep(pause)
            if self.held is None or not self.held.is_held:
                return
            try:
                pause = await self._renew(await self._expiring(name, is_prefix, None), inf)
            except RaftdError:
                pause = RETRY_SECONDS

    async def _expiring(self, name: str, is_prefix: bool, token: int | None) -> list[SessionInfo]:
        """The held logs that have a TTL. `token` is that of a lease that was just granted."""
        if not is_prefix:
            info = await self._read(sessions.info(name), token)
            return [info] if info and info.ttl else []
        found: list[SessionInfo] = []
        call: Call[Page[SessionInfo]] | None = sessions.details(name, "name", state=False)
        while call is not None:
            page: Page[SessionInfo] = await self._read(call, token)
            found += [info for info in page.items if info.ttl]
            call = page.next
        return found

    async def _read(self, call: Call[T], token: int | None) -> T:
        """A token is the revision of its grant. A node's state at that revision has every write that was acknowledged
        before the grant, so the call that acquired the lease needs no further round trip between the nodes."""
        transport = self.client._transport
        if token is not None:

            def read(answer: Answer) -> list[T]:
                return [call.read(answer)] if (answer.store_revision or 0) >= token else []

            path = call.request.path + ("&" if "?" in call.request.path else "?") + "consistency=stale"
            for _ in range(LOCAL_ATTEMPTS):
                if accepted := await transport.call(Call(replace(call.request, path=path), read, call.is_optional)):
                    return accepted[0]
        return await transport.call(call)

    async def _renew(self, logs: list[SessionInfo], within: float) -> float:
        """Renews the logs that expire within so many seconds. Returns the seconds until the next renewal."""
        lifetimes = [self.ttl or inf]
        due: list[str] = []
        for log in logs:
            if log.expires_in is not None and log.expires_in >= within:
                lifetimes.append(log.expires_in - EXPIRY_ERROR_SECONDS)
            else:
                lifetimes.append(log.ttl or inf)
                due.append(log.name)
        await self._restart_ttls(due, self.held)
        return min(lifetimes) / 3

    async def _renew_remaining(self, lease: Lease) -> None:
        """Only logs a failure. LeaseLost would replace the body's exception, so this ends before the lease can expire,
        and is not fenced: a renewal changes no data."""
        try:
            async with asyncio.timeout(lease.seconds_left / 2 if lease.is_held else None):
                await self._restart_ttls(list(self._unrenewed), None)
        except Exception as error:
            logging.getLogger("raftd").warning("session %s: could not restart the TTL: %r", lease.name, error)

    async def _restart_ttls(self, names: Iterable[str], lease: Lease | None) -> None:
        async def restart(name: str) -> None:
            await self.client.session(name).renew(lease=lease)
            self._unrenewed.discard(name)

        for outcome in await asyncio.gather(*map(restart, names), return_exceptions=True):
            if isinstance(outcome, BaseException):
                raise outcome
