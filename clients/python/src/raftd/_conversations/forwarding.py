"""Keeps a wrapper that forwards unknown attributes from handing out a way around itself."""

import sys
from collections.abc import Callable
from typing import Any, TypeVar, cast

Method = TypeVar("Method", bound=Callable[..., Any])


def not_forwarded(method: Method) -> Method:
    """For a method that reads or writes an adapter's data, or returns an object that does. Looking it up from the
    `__getattr__` of a wrapper, such as one that encrypts, raises AttributeError."""
    return cast(Method, _NotForwarded(method))


class _NotForwarded:
    def __init__(self, method: Callable[..., Any]):
        self._method = method

    def __get__(self, adapter: object, owner: type | None = None) -> Any:
        caller = sys._getframe(1).f_code
        if adapter is not None and caller.co_name == "__getattr__":
            wrapper = caller.co_qualname.split(".")[-2] if "." in caller.co_qualname else "a wrapper"
            raise AttributeError(
                f"{self._method.__name__}() of {type(adapter).__name__} would bypass {wrapper}, which wraps it. "
                "Call exclusive() on the unwrapped adapter, wrap what it yields, and use the wrapper's own methods."
            )
        return self._method.__get__(adapter, owner)
