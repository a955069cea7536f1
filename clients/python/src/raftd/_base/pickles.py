"""Pickles and checkpoints refer to a class or function by its module, and outlive the release that wrote them."""

import sys
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")


def stored_in(module: str) -> Callable[[T], T]:
    """Fixes the name of the module under which a class or function is stored and loaded, wherever its file is."""

    def decorate(value: T) -> T:
        sys.modules[module] = sys.modules[value.__module__]
        value.__module__ = module
        return value

    return decorate
