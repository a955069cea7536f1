"""Keeps a wrapper that transforms entries from handing out a way around itself through its `__getattr__`."""

from collections.abc import Iterator
from inspect import CO_COROUTINE, getattr_static
from itertools import islice
from types import CodeType
from typing import TYPE_CHECKING, Any

from ..frameworks import call_stack

BYPASSING = frozenset({"exclusive", "replace_items", "_get_compaction_snapshot"})
"""The methods outside a framework's protocol that read or write entries, or return an object that does."""
WRITING = ("add_items", "append", "append_event")
"""The methods of the frameworks' protocols that write entries."""
HOOKS = ("__getattr__", "__getattribute__")
MAX_FRAMES = 24
"""The depth of the call stack that is searched for wrappers."""


class GuardedAdapter:
    """Raises AttributeError if such a method is looked up through a wrapper that has its own method for writing, as
    one that encrypts does. A framework's private hook is hidden from every wrapper, since it has a fallback."""

    # A type checker would take this to mean that every attribute exists.
    if not TYPE_CHECKING:

        def __getattribute__(self, name: str) -> Any:
            value = super().__getattribute__(name)
            if name in BYPASSING:
                for wrapper, lookup in _wrappers():
                    if wrapper is not self and (name.startswith("_") or _intercepts_writes(wrapper, lookup, self)):
                        raise AttributeError(
                            f"{name}() of {type(self).__name__} would bypass {type(wrapper).__name__}, which wraps it. "
                            "Call exclusive() on the unwrapped adapter, wrap what it yields, and use the wrapper's own "
                            "methods."
                        )
            return value


def _wrappers() -> Iterator[tuple[object, CodeType]]:
    """The objects that are forwarding the lookup, each with the code that does it."""
    # The first two frames are those of this module.
    for frame in islice(call_stack(), 2, 2 + MAX_FRAMES):
        code = frame.f_code
        may_be_hook = code.co_name in HOOKS or (code.co_argcount <= 2 and not code.co_flags & CO_COROUTINE)
        if code.co_argcount and may_be_hook:
            wrapper = frame.f_locals.get(code.co_varnames[0])
            hooks = [getattr(getattr(type(wrapper), hook, None), "__code__", None) for hook in HOOKS]
            if code.co_name in HOOKS or code in hooks:
                yield wrapper, code


def _intercepts_writes(wrapper: object, lookup: CodeType, adapter: GuardedAdapter) -> bool:
    """Whether the wrapper defines a method for writing, or singles one out by name when it forwards."""
    return any(
        getattr_static(wrapper, name, None) not in (None, getattr(adapter, name, None))
        or repr(name) in repr(lookup.co_consts)
        for name in WRITING
    )
