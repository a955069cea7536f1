"""What a copy needs from a framework."""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Callable, Hashable, Sequence
from contextlib import AbstractAsyncContextManager, nullcontext
from typing import Any
from weakref import WeakValueDictionary

from ..._base.tasks_async import despite_cancellation
from .journal import Journal
from .parts import Parts


class Stores(ABC):
    """The source and the target. An id selects conversations, and a name identifies one of them."""

    def __init__(self, source: Any, target: Any, journal: Journal):
        self.source = source
        self.target = target
        self.journal = journal
        self._locks: WeakValueDictionary[Hashable, asyncio.Lock] = WeakValueDictionary()

    @abstractmethod
    async def all_ids(self) -> Sequence[Any]:
        """Those that select the whole source."""

    async def names(self, id: Any) -> Sequence[Hashable]:
        return [id]

    async def read_source(self, name: Any) -> Parts:
        return await self.read(self.source, name)

    def open_target(self, name: Any) -> AbstractAsyncContextManager[Any]:
        """Yields what `read` and `write` take for this conversation."""
        return nullcontext(self.target)

    @abstractmethod
    async def read(self, store: Any, name: Any, /) -> Parts: ...

    @abstractmethod
    async def write(self, store: Any, name: Any, parts: Parts, present: Parts, replaces: bool, /) -> None:
        """Adds `parts` to those that are `present` in the target, or replaces them."""

    async def recover(self) -> None:  # noqa: B027
        """Finishes what a killed copy has noted in the journal."""

    def shared(self) -> "Stores | None":
        """The data that the copied conversations share. It is copied after them."""
        return None

    def key(self, name: Any) -> tuple[str, Any]:
        """The conversation's name in the journal."""
        return type(self).__name__, name

    def lock(self, name: Hashable) -> asyncio.Lock:
        return self._locks.setdefault(name, asyncio.Lock())


async def call(store: Any, method: str, *arguments: Any) -> Any:
    """Calls the async form of a method of LangGraph, or the blocking form if the store has only that."""
    try:
        return await getattr(store, f"a{method}")(*arguments)
    except NotImplementedError:
        return await in_thread(lambda: getattr(store, method)(*arguments))


async def in_thread(work: Callable[[], Any]) -> Any:
    """A cancellation waits for the thread, since the caller may close the store next."""
    return await despite_cancellation(asyncio.to_thread(work))
