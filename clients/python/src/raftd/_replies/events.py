# Generated from events_async.py by scripts/lib/sync_client.py: edit that.

"""A reply as server-sent events for a browser."""

from collections.abc import Generator
from dataclasses import replace
from math import inf

from .._base.errors import InvalidRequest, LogReset, NotFound, Stopped, Unavailable
from .._base.tasks import time_limit
from .._core.transport import Transport
from .._logs.follower import Follower
from .._logs.following import FollowedEntry, Following
from . import layout as replies
from .ciphers import unseal_entries
from .formats import KEEPALIVE, AISDKFormat, EventSourceFormat
from .layout import ReplyInfo
from .operations import ABANDONED, ReplyLog

KEEPALIVE_SECONDS = 5.0
FIRST_PAUSE_SECONDS = 1.0
"""After this long without a piece, a reader checks whether the job has failed. The pauses then double."""
SHORTEST_PAUSE_SECONDS = 0.1


class ReplyEvents:
    """One response."""

    def __init__(
        self,
        transport: Transport,
        reply: ReplyLog,
        after: str | None,
        duration: float,
        format: EventSourceFormat | AISDKFormat,
    ):
        self._transport = transport
        self._reply = reply
        self._after = after or None
        self._duration = duration
        self._format = format
        self._clock = transport.cluster.clock
        self._pause = KEEPALIVE_SECONDS
        self._quiet_since = self._clock()
        self._was_retrying: bool | None = None
        """What this response has last reported."""
        self._retry_index: int | None = None
        """Once an attempt has failed: the entries from this index on are newer than the last review."""

    def events(self) -> Generator[str, None]:
        yield self._format.opening
        deadline = self._clock() + self._duration
        follower = None
        try:
            outcome = self._review()
            if outcome.status != "gone" and (start := self._format.start()):
                yield start
            while outcome.status != "gone" and outcome is not ABANDONED:
                if notice := self._notice(outcome.retrying):
                    yield notice
                try:
                    follower = follower or self._follow()
                    # The rest of a closed log takes as long as it takes: a retry would be no faster.
                    entries = self._receive(follower, deadline if outcome.status == "open" else None)
                except LogReset:
                    follower = self._after = None
                    self._retry_index = self._retry_index and 0
                    yield self._format.reset()
                    continue
                if entries is None:
                    outcome = self._review()
                    break
                if entries:
                    self._quiet_since = self._clock()
                    if self._retry_index is not None and entries[-1].index >= self._retry_index:
                        outcome = replace(outcome, retrying=False)
                pieces = unseal_entries(self._reply.cipher, [each for each in entries if each.id is None])
                yield self._format.entries(pieces) or KEEPALIVE
                if self._clock() >= deadline and outcome.status == "open" and follower.closed is None:
                    break
                if not entries:
                    outcome = self._review()
            if end := self._notice(outcome.retrying) + self._format.end(outcome):
                yield end
        except Exception as error:
            # A server or proxy may end the response normally after an exception.
            if end := self._format.end(ReplyInfo("open")):
                yield end
            if not isinstance(error, Unavailable):
                raise
        finally:
            if follower is not None:
                follower.close()

    def _notice(self, is_retrying: bool) -> str:
        """The first one may be false, since a page that reconnects still has the last value."""
        if self._retry_index is None or is_retrying == self._was_retrying:
            return ""
        self._was_retrying = is_retrying
        return self._format.retrying(is_retrying)

    def _follow(self) -> Follower:
        try:
            following = Following(self._reply.log.name, self._after, inf, self._transport.cluster.longest_wait)
        except ValueError as error:
            raise LogReset(str(error)) from None
        return Follower(self._transport, following)

    def _receive(self, follower: Follower, deadline: float | None) -> list[FollowedEntry] | None:
        """Empty after a pause, and None at the end of the log."""
        longest = min(self._pause, max(FIRST_PAUSE_SECONDS, self._clock() - self._quiet_since))
        pause = None if deadline is None else max(SHORTEST_PAUSE_SECONDS, min(longest, deadline - self._clock()))
        limit = self._clock() + (pause or KEEPALIVE_SECONDS)
        try:
            with time_limit(pause):
                while (entries := follower._take()) == [] and self._clock() < limit:
                    pass
                return entries
        except (Stopped, NotFound):
            return None
        except InvalidRequest as error:
            if self._after is None:
                raise
            raise LogReset(str(error)) from None
        return []

    def _review(self) -> ReplyInfo:
        info = self._transport.run(self._reply.log.info())
        if info is not None:
            self._reply.check_cipher(info.state)
            self._pause = min(KEEPALIVE_SECONDS, replies.timeout_of(info))
            if replies.RETRYING in (info.state or {}) and not info.closed:
                self._retry_index = info.next_index
        return self._transport.run(self._reply.poll(info))
