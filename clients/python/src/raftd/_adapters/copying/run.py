"""One copy: it selects the conversations, and compares, writes and verifies each."""

import asyncio
import sys
from collections.abc import Awaitable, Callable, Iterable
from contextlib import closing
from importlib import import_module
from os import PathLike
from typing import Any

from ..._base.errors import Unavailable
from .journal import Journal
from .parts import compare, is_prefix
from .report import CopyIncomplete, CopyReport
from .stores import Stores

KINDS = [
    ("langgraph.checkpoint.base", "BaseCheckpointSaver", "raftd.langgraph._copying.threads", "Threads"),
    ("langgraph.store.base", "BaseStore", "raftd.langgraph._copying.items", "Items"),
    ("google.adk.sessions.base_session_service", "BaseSessionService", "raftd.google_adk._copying", "AdkSessions"),
    ("collections.abc", "Callable", "raftd.openai_agents._copying", "OpenAISessions"),
]
"""The module and name of a type of store, and those of its `Stores`. No framework is imported unless it is in use."""
MOST_FAILURES_IN_A_ROW = 20
"""After so many, a store counts as down or full. Each may have waited for a timeout."""
ABSENT = "the source has nothing under this id"
EMPTY = "it is empty. Check its path or address"
BOTH_CHANGED = "it has changed in both stores. To keep the source's, delete it in the target and use a new journal"
DELETED = "it was copied earlier, and the target no longer has it. To copy it again, use a new journal"


async def copy_conversations(
    source: Any,
    target: Any,
    ids: Iterable[Any] | None = None,
    *,
    journal: str | PathLike[str],
    concurrency: int = 8,
    progress: Callable[[CopyReport], object] | None = None,
) -> CopyReport:
    """A coroutine that copies conversations between two stores of one framework, and verifies them. It can be killed
    and repeated. It never changes the source, nor a conversation that has changed in the target. Raises CopyIncomplete
    at the end if any has a conflict or has failed.

    `source` and `target` are LangGraph savers, LangGraph stores, ADK session services, or functions that return the
    OpenAI Agents session for an id. `ids` are, in that order, thread ids, namespace prefixes, app names or tuples
    `(app, user)` and `(app, user, session)`, or session ids. Only LangGraph's may be omitted, to copy everything.

    `journal` is a local file that records what was copied. Use the same one for each copy between these two stores.
    `concurrency` limits the conversations in memory, and `progress` is called after each."""
    kind = _kind(source, target)
    if source is target:
        raise ValueError("source and target are the same object: pass the store to copy from, then the one to copy to")
    if isinstance(ids, str | bytes):
        raise TypeError(f"pass a list of ids, such as [{ids!r}]")
    if concurrency < 1:
        raise ValueError(f"concurrency must be at least 1, not {concurrency}")
    copy = _Copy(concurrency, progress)
    with closing(Journal(journal)) as opened:
        await copy.run(kind(source, target, opened), ids)
    report = copy.report
    if problems := [*report.failures.items(), *report.conflicts.items()]:
        untried = f", and the rest was skipped after {MOST_FAILURES_IN_A_ROW} failures in a row" * copy.has_given_up
        raise CopyIncomplete(
            f"the copy is incomplete: {len(report.failures)} failed, {len(report.conflicts)} in conflict{untried}. Fix "
            "the causes and repeat it. The attribute `report` names all, beginning with:"
            + "".join(f"\n  {name!r}: {reason}" for name, reason in problems[:10]),
            report=report,
        )
    return report


def _kind(source: Any, target: Any) -> Callable[[Any, Any, Journal], Stores]:
    for module, name, own_module, own_name in KINDS:
        base = getattr(sys.modules.get(module), name, ())
        if isinstance(source, base) and isinstance(target, base):
            kind: type[Stores] = getattr(import_module(own_module), own_name)
            return kind
    raise TypeError(
        f"cannot copy from {type(source).__name__} to {type(target).__name__}: pass two LangGraph savers, two "
        "LangGraph stores, two ADK session services, or two functions that return the OpenAI Agents session for an id"
    )


class _Copy:
    def __init__(self, concurrency: int, progress: Callable[[CopyReport], object] | None):
        self.report = CopyReport()
        self.has_given_up = False
        self._concurrency = concurrency
        self._progress = progress or (lambda _: None)
        self._failures_in_a_row = 0

    async def run(self, stores: Stores, ids: Iterable[Any] | None) -> None:
        report = self.report
        names: dict[Any, bool] = {}
        """True for one that the caller has named, and that must therefore exist."""

        async def select(id: Any) -> None:
            try:
                if not (found := await stores.names(id)) and ids is not None:
                    raise LookupError(ABSENT)
                names.update({name: ids is not None and len(found) == 1 for name in found})
            except Exception as error:
                self._fail(tuple(id) if isinstance(id, list) else id, "list the source", error)

        async def copy(name: Any) -> None:
            state = await self._copy(stores, name, names[name])
            report.copied += state == "behind"
            report.unchanged += state == "unchanged"
            report.ahead += state == "ahead"
            report.done += 1
            self._progress(report)

        await stores.recover()
        # A generator over a saver's listing holds the saver's lock until it ends.
        await self._for_each(await stores.all_ids() if ids is None else list(ids), select)
        if ids is None and not names and not report.failures:
            self._fail(None, "list the source", LookupError(EMPTY))
        report.total = len(names)
        await self._for_each(names, copy)
        if shared := stores.shared():
            await self._for_each(await shared.all_ids(), lambda name: self._copy(shared, name, False))

    async def _for_each(self, items: Iterable[Any], work: Callable[[Any], Awaitable[object]]) -> None:
        async def worker() -> None:
            for item in remaining:
                if self._failures_in_a_row >= MOST_FAILURES_IN_A_ROW or self.has_given_up:
                    self.has_given_up = True
                    return
                await work(item)
                # A store in memory never suspends, which would block a cancellation.
                await asyncio.sleep(0)

        remaining = iter(items)
        try:
            async with asyncio.TaskGroup() as group:
                for _ in range(self._concurrency):
                    group.create_task(worker())
        except ExceptionGroup as errors:
            raise errors.exceptions[0] from None

    async def _copy(self, stores: Stores, name: Any, must_exist: bool) -> str | None:
        """Returns the result of `compare`. None if the conversation has failed or is gone."""
        key = stores.key(name)
        step = "read the source"
        try:
            if not (source := await stores.read_source(name)):
                if must_exist:
                    raise LookupError(ABSENT)
                return None
            step = "read the target"
            async with stores.open_target(name) as store:
                target = await stores.read(store, name)
                state = compare(source.keys(), target.keys(), base := stores.journal.base(key))
                if state == "conflict":
                    self.report.conflicts[name] = BOTH_CHANGED if target else DELETED
                elif state == "behind":
                    step = "write the target"
                    # With this base, a half-written target is still behind, and a reverse copy removes nothing.
                    stores.journal.set_base(key, base := target.keys() - source.keys())
                    replaces = not is_prefix(target, source)
                    parts = {each: part for each, part in source.items() if replaces or each not in target}
                    await stores.write(store, name, parts, target, replaces)
                    step = "verify the target"
                    if (await stores.read(store, name)).keys() != source.keys():
                        raise ValueError("it differs from the source: it is in use, or cannot store all of this data")
                if state in ("behind", "unchanged") and base != source.keys():
                    stores.journal.set_base(key, source)
        except Exception as error:
            self._fail(name, step, error)
            return None
        self._failures_in_a_row = 0
        return state

    def _fail(self, name: Any, step: str, error: Exception) -> None:
        """It keeps only text, since a traceback would keep the conversation in memory."""
        self.report.failures[name] = f"could not {step}: {type(error).__name__}: {str(error)[:1000]}"
        if isinstance(error, Unavailable | OSError) or step in ("read the target", "write the target"):
            self._failures_in_a_row += 1
