"""Keeps a wrapper that forwards unknown attributes from handing out a way around itself."""

import sys
from typing import TYPE_CHECKING, Any

BYPASSING = frozenset({"exclusive", "replace_items", "_get_compaction_snapshot"})
"""The methods outside a framework's protocol that read or write entries, or return an object that does."""


class GuardedAdapter:
    """Raises AttributeError if the `__getattr__` of a wrapper, such as one that encrypts, looks up such a method."""

    # A type checker would take this to mean that every attribute exists.
    if not TYPE_CHECKING:

        def __getattribute__(self, name: str) -> Any:
            value = super().__getattribute__(name)
            if name in BYPASSING and (caller := sys._getframe(1).f_code).co_name == "__getattr__":
                wrapper = caller.co_qualname.split(".")[-2] if "." in caller.co_qualname else "a wrapper"
                raise AttributeError(
                    f"{name}() of {type(self).__name__} would bypass {wrapper}, which wraps it. Call exclusive() on "
                    "the unwrapped adapter, wrap what it yields, and use the wrapper's own methods."
                )
            return value
