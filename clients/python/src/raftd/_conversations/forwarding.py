"""Keeps a wrapper that transforms entries from handing out a way around itself through its `__getattr__`."""

import sys
from collections.abc import Iterator
from inspect import getattr_static
from types import CodeType, FrameType
from typing import TYPE_CHECKING, Any

BYPASSING = frozenset({"exclusive", "replace_items", "_get_compaction_snapshot"})
"""The methods outside a framework's protocol that read or write entries, or return an object that does."""
WRITING = ("add_items", "append", "append_event")
"""The methods of the frameworks' protocols that write entries."""


class GuardedAdapter:
    """Raises AttributeError if such a method is looked up through a wrapper that has its own method for writing, as
    one that encrypts does. A framework's private hook is hidden from every wrapper, since it has a fallback."""

    # A type checker would take this to mean that every attribute exists.
    if not TYPE_CHECKING:

        def __getattribute__(self, name: str) -> Any:
            value = super().__getattribute__(name)
            if name in BYPASSING:
                for wrapper, lookup in _wrappers(sys._getframe(1), name):
                    if wrapper is not self and (name.startswith("_") or _intercepts_writes(wrapper, lookup, self)):
                        raise AttributeError(
                            f"{name}() of {type(self).__name__} would bypass {type(wrapper).__name__}, which wraps it. "
                            "Call exclusive() on the unwrapped adapter, wrap what it yields, and use the wrapper's own "
                            "methods."
                        )
            return value


def _wrappers(frame: FrameType | None, name: str) -> Iterator[tuple[object, CodeType]]:
    """The objects that are forwarding the lookup of this name, each with the code that does it."""
    while frame is not None:
        code = frame.f_code
        if code.co_name in ("__getattr__", "__getattribute__") and code.co_argcount >= 2:
            wrapper, looked_up = map(frame.f_locals.get, code.co_varnames[:2])
            if isinstance(looked_up, str) and looked_up == name:
                yield wrapper, code
        frame = frame.f_back


def _intercepts_writes(wrapper: object, lookup: CodeType, adapter: GuardedAdapter) -> bool:
    """Whether the wrapper defines a method for writing, or singles one out by name when it forwards."""
    return any(
        getattr_static(wrapper, name, None) not in (None, getattr(adapter, name, None))
        or repr(name) in repr(lookup.co_consts)
        for name in WRITING
    )
