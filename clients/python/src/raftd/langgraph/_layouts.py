"""Which layout a thread has, and which a new one gets.

A thread is on keys or in a log. The write that creates a log also puts the thread's marker, which sorts before all of
its checkpoint keys. Older clients fail at the marker, and this one's writes to keys depend on its absence.
"""

from __future__ import annotations

import logging
import time
import weakref
from collections.abc import Callable
from dataclasses import replace
from math import inf
from typing import NamedTuple, TypeVar

from .. import Conflict, NotFound
from .. import _keys as kv
from .. import _sessions as sessions
from .._access import Access
from .._attempts import Wait
from .._cache import Cache
from .._messages import Answer, Call, Request
from .._stages import Stage
from . import _keys as keys
from ._capacity import INSUFFICIENT_STORAGE, rule
from ._log.committing import LOGS
from ._log.ownership import has_log, is_thread
from ._log.tails import Tail, Tails, read_tail
from ._steps import Moved, Overtaken, Steps, answer_to, check_marker, read, read_first, repeated

T = TypeVar("T")

POLICY_SECONDS = 60.0
PROBES_BYTES = 4 * 1024 * 1024
UPGRADE_WAITS = (0.05, 0.15, 0.3)
"""A new cluster enables its disk format just after its first election."""
OLD_CLUSTER = "the cluster needs release 0.6 and disk format 8"
OLD_TOKEN = f"the token needs {rule('sessions')}"

_log = logging.getLogger("raftd.langgraph")


class Probe(NamedTuple):
    """What kept a token from writing logs, if anything, and when."""

    obstacle: str | None = None
    taken_at: float = -inf

    @property
    def is_current(self) -> bool:
        return time.monotonic() <= self.taken_at + POLICY_SECONDS


class Policy:
    """Whether new threads are logs, as far as one client can tell. Responses are cached for a minute."""

    def __init__(self, access: Access) -> None:
        # A token function may refer to the client, which a policy must not keep alive.
        self._access: Access = weakref.proxy(access)
        self._is_enabled = False
        self._enabled_at = -inf
        self._probes: Cache[Probe] = Cache(PROBES_BYTES)
        self._has_warned = False

    @property
    def is_unread(self) -> bool:
        return self._enabled_at == -inf

    def expects_logs(self) -> Steps[bool]:
        """False if the cluster has not switched, or the token is known to be unable to use logs."""
        if time.monotonic() > self._enabled_at + POLICY_SECONDS:
            self._is_enabled = yield from self._read_enabled()
            self._enabled_at = time.monotonic()
        probe = self._last_probe
        return self._is_enabled and not (probe.obstacle and probe.is_current)

    def obstacle(self) -> Steps[str | None]:
        """What keeps this client from writing logs with its present token, if anything."""
        token = self._access.fingerprint
        probe = self._probes.get(token) or Probe()
        if not probe.is_current:
            for pause in (*UPGRADE_WAITS, None):
                status = yield from _probe()
                if status != 503 or pause is None:
                    break
                yield Wait(pause)
            if status == INSUFFICIENT_STORAGE:
                # A full disk must not fail a read. Writes fail in either layout.
                return None
            probe = Probe(None if status < 300 else OLD_TOKEN if status == 403 else OLD_CLUSTER, time.monotonic())
            self._probes.put(token, probe)
        return probe.obstacle

    def reset(self) -> None:
        self._enabled_at = -inf
        self._probes = Cache(PROBES_BYTES)

    def warn(self) -> None:
        if not self._has_warned:
            self._has_warned = True
            _log.warning(
                "LangGraph checkpoints are stored in keys, which take memory and grow quadratically with a chat. "
                "Once all workers are upgraded, call saver.migrate() to store them in session logs%s.",
                f"; {obstacle}" if (obstacle := self._last_probe.obstacle) else "",
            )

    @property
    def _last_probe(self) -> Probe:
        return self._probes.get(self._access.fingerprint) or Probe()

    def _read_enabled(self) -> Steps[bool]:
        """By the layout key, or because the cluster has no checkpoints and may start on logs."""
        if not (layout := (yield from read(keys.LAYOUT_KEY))):
            if not (yield from read_first(keys.checkpoints_prefix())):
                return (yield from self._starts_on_logs())
            # The first log may just have been created.
            layout = yield from read(keys.LAYOUT_KEY)
        return layout is not None and layout.value == LOGS

    def _starts_on_logs(self) -> Steps[bool]:
        """Not with tokens, which may lack the rule, nor while the cluster is kept usable for release 0.6."""
        request = Request("check for authentication", "GET", "/v1/tokens")
        is_open = yield from answer_to(Call(request, _is_open, accepts=lambda answer: answer.status in (403, 404)))
        # The probe waits for the members of a new cluster to announce their formats.
        if not is_open or (yield from self.obstacle()):
            return False
        # Threads remain in their logs when the keys are deleted.
        logs = yield from answer_to(sessions.details(keys.LOGS_PREFIX, "name", True))
        return any(is_thread(log.state) for log in logs.items) or not (yield from _holds_format_8())


class Layouts:
    """Runs an operation on the layout that its thread has."""

    def __init__(self, policy: Policy, creates_logs: bool):
        self.policy = policy
        self.creates_logs = creates_logs
        self.tails = Tails()

    def expects_logs(self) -> Steps[bool]:
        return self.creates_logs and (yield from self.policy.expects_logs())

    def run(
        self,
        thread: str,
        on_keys: Callable[[], Steps[T]],
        on_log: Callable[[Tail], Steps[T]],
        *,
        trusts_cache: bool = False,
    ) -> Steps[T]:
        """Either operation may raise Overtaken to be repeated, or Moved if it finds the other layout. With
        `trusts_cache`, the first attempt may get an outdated tail."""
        is_first = True

        def once() -> Steps[T]:
            nonlocal is_first
            tail = self.tails.get(thread)
            # A thread with a marker needs no policy, so looking first saves a new client one request.
            is_new_client = self.creates_logs and self.policy.is_unread
            must_look = tail or not is_first or is_new_client or (yield from self.expects_logs())
            is_trusted = tail and is_first and trusts_cache
            is_first = False
            if must_look and not is_trusted:
                tail = yield from self.resolve(thread)
            try:
                return (yield from (on_log(tail) if tail else _unless_moved(thread, on_keys())))
            except Moved:
                raise Overtaken from None

        return repeated(once, _busy(thread))

    def with_tail(self, thread: str, operation: Callable[[Tail], Steps[T]]) -> Steps[T]:
        """Like `run` with `trusts_cache`, for a thread that was a log. Raises Moved if it is on keys now."""
        cached = [self.tails.get(thread)]

        def once() -> Steps[T]:
            if tail := (cached.pop() if cached else None) or (yield from self.resolve(thread)):
                return (yield from operation(tail))
            raise Moved

        return repeated(once, _busy(thread))

    def check_on_keys(self, thread: str) -> Steps[None]:
        """After a read has found nothing in the keys. Raises Moved if the thread is a log, even without a marker."""
        yield from check_marker(thread)
        if not (yield from read_first(keys.checkpoints_prefix(thread))) and (yield from has_log(thread)):
            raise Moved

    def resolve(self, thread: str) -> Steps[Tail | None]:
        """The log of the thread, which may not exist yet. None if the thread is on keys, or would begin there, as
        when a foreign log has its name. Raises Overtaken if it has both layouts, as during its migration."""
        marker = keys.marker_key(thread)
        page = yield from answer_to(kv.page(keys.checkpoints_prefix(thread), 2))
        first = [entry.key for entry in page.items]
        has_keys = any(key != marker for key in first)
        # The namespace of a subgraph may sort before the marker.
        is_marked = marker in first or (has_keys and first[-1] < marker and bool((yield from read(marker))))
        tail = None
        may_be_log = is_marked or ((yield from self.expects_logs()) and not (yield from self.policy.obstacle()))
        if may_be_log or (not has_keys and (yield from has_log(thread))):
            tail = yield from read_tail(thread, self.tails.get(thread))
        if tail and has_keys and (is_marked or tail.revision):
            raise Overtaken(_both(thread))
        if tail is None or has_keys or tail.is_foreign:
            self.tails.drop(thread)
            # The marker of a deleted log still rejects writes to keys.
            return tail if is_marked else None
        self.tails.put(tail := replace(tail, is_marked=is_marked))
        return tail


def confirmed(thread: str, steps: Steps[T]) -> Steps[T]:
    """For steps on keys that would not notice a marker. Raises Moved if there is one afterwards."""
    result = yield from steps
    yield from check_marker(thread)
    return result


def _unless_moved(thread: str, steps: Steps[T]) -> Steps[T]:
    """To steps on keys, a migrated thread looks deleted."""
    try:
        return (yield from steps)
    except (Conflict, NotFound):
        yield from check_marker(thread)
        raise


def _holds_format_8() -> Steps[bool]:
    """Only `format_hold` covers the other members. A proxy may not offer this route, or serve a page there."""

    def is_held(answer: Answer) -> bool:
        return b"disk format is held at 8 " in answer.body

    request = Request("check for a held disk format", "GET", "/raft/status")
    return answer_to(Call(request, is_held, accepts=lambda answer: answer.status < 500))


def _is_open(answer: Answer) -> bool:
    return answer.status == 200 and not answer.json()["closed"]


def _probe() -> Steps[int]:
    """Discards a stage that does not exist. That needs the right and the disk format, and changes nothing."""
    call = Stage(keys.log_name("probe"), 0).discard()

    def accepts(answer: Answer) -> bool:
        return answer.status in (403, INSUFFICIENT_STORAGE) or call.accepts(answer)

    return answer_to(Call(call.request, lambda answer: answer.status, accepts=accepts))


def _busy(thread: str) -> Conflict:
    return Conflict(f"thread {thread} keeps changing, so this call has given up: retry when its runs have finished")


def _both(thread: str) -> Conflict:
    return Conflict(
        f"thread {thread} has checkpoints both in keys and in a session log: an older client has written to it, or its "
        "migration is not complete. Nothing is lost. Upgrade all workers, then call saver.migrate() to merge them."
    )
