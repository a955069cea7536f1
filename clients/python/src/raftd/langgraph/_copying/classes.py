"""LangGraph's serializer returns plain data for a class that it cannot or may not load. A copy must not store that."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from importlib import import_module
from typing import Any

from .._common.internals import watch_classes

_seen: ContextVar[set[tuple[str, str, str]]] = ContextVar("raftd_classes")


@contextmanager
def requiring_classes(serde: Any) -> Iterator[None]:
    """Raises TypeError after a block that has read such a value, or may have: an allowed class causes no event."""
    while hasattr(serde, "serde"):
        serde = serde.serde
    allowed = watch_classes(serde, _note)
    seen = {("allowed", *each) for each in allowed if len(each) == 2} if isinstance(allowed, Iterable) else set()
    token = _seen.set(seen)
    try:
        yield
    finally:
        _seen.reset(token)
    for kind, module, name in seen:
        if kind.endswith("blocked"):
            raise TypeError(f"the saver's serializer blocks {module}.{name}: add it to allowed_msgpack_modules")
        try:
            getattr(import_module(module), name)
        except (ImportError, AttributeError):
            raise TypeError(f"it needs the class {module}.{name}: run the copy where that can be imported") from None


def _note(event: Any) -> None:
    _seen.get(set()).add((event["kind"], event["module"], event["name"]))
