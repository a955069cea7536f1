# Generated from single_use_async.py by scripts/lib/sync_client.py: edit that.

"""The result of `lease`, which is easily mistaken for a lock that can be shared."""

from collections.abc import Callable
from contextlib import AbstractContextManager
from typing import Any

from .._core.claims import Lease


class SingleUse(AbstractContextManager[Lease]):
    """Explains a second use, for which `contextlib` raises an AttributeError."""

    def __init__(self, name: str, block: Any):
        self._name = name
        self._block = block
        self._unused = [block]

    def __call__(self, function: Callable[..., Any]) -> Any:
        """As a decorator, it acquires the lease for each call."""
        return self._block(function)

    def __enter__(self) -> Lease:
        try:
            block: AbstractContextManager[Lease] = self._unused.pop()
        except IndexError:
            raise RuntimeError(
                f"lease {self._name}: this object was used already. Call lease() for each block."
            ) from None
        return block.__enter__()

    def __exit__(self, *error: Any) -> Any:
        return self._block.__exit__(*error)
