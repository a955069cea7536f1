"""The types of the arguments of public methods, by parameter name."""

import os
from collections.abc import Callable, Iterable, Mapping
from enum import Enum
from numbers import Integral, Real
from types import NoneType, UnionType
from typing import Any, NamedTuple, TypeVar

from .._base.pickles import stored_in
from .claims import Claim, Lease

T = TypeVar("T")


@stored_in("raftd._sessions")
class Unset(Enum):
    """An argument that was not given, where None means something else."""

    UNSET = "unset"


UNSET = Unset.UNSET


class _Rule(NamedTuple):
    description: str
    accepted: tuple[Any, ...]

    @property
    def or_none(self) -> "_Rule":
        return self._replace(description=f"{self.description}, or None", accepted=(NoneType, *self.accepted))


_TEXT = _Rule("a str", (str,))
_INTEGER = _Rule("an int", (int, Integral))
_SECONDS = _Rule("a number of seconds (int or float)", (int, float, Real))
_MAPPING = _Rule("a dict", (Mapping,))

_RULES = {
    **dict.fromkeys(["code", "output_heap", "to", "transaction_key", "session_prefix", "session_id", "title"], _TEXT),
    **dict.fromkeys(["input_heap", "output_fs", "expected_head", "owner", "idempotency_key", "id"], _TEXT.or_none),
    **dict.fromkeys(["session", "reason", "last_event_id"], _TEXT.or_none),
    **dict.fromkeys(["key", "name", "text", "prefix", "lease_value"], _TEXT),
    **dict.fromkeys(["content_type", "after", "keys", "sessions", "heaps", "contains"], _TEXT.or_none),
    **dict.fromkeys(["start", "revision", "limit", "before"], _INTEGER),
    **dict.fromkeys(["truncate", "if_revision", "last", "expected_index", "through", "stop"], _INTEGER.or_none),
    **dict.fromkeys(["expected_revision", "from_revision", "start_after"], _INTEGER.or_none),
    **dict.fromkeys(["limit_per_page", "after_token"], _INTEGER.or_none),
    **dict.fromkeys(["timeout", "wait", "lease_ttl", "writer_lease_ttl", "interval", "log_ttl", "duration"], _SECONDS),
    **dict.fromkeys(["if_exists", "state", "take_over", "close", "expand", "keep_partial"], _Rule("a bool", (bool,))),
    **dict.fromkeys(["queue_name", "job_prefix"], _TEXT),
    **dict.fromkeys(["concurrency", "attempts"], _INTEGER),
    **dict.fromkeys(["delay", "backoff", "grace"], _SECONDS),
    "learn_members": _Rule("a bool", (bool,)),
    "handler": _Rule("a function", (Callable,)),
    **dict.fromkeys(["ttl", "session_ttl"], _SECONDS.or_none),
    "set": _MAPPING.or_none,
    "value": _Rule(
        "bytes or a str (serialize other values, for example with json.dumps)", (bytes, str, bytearray, memoryview)
    ),
    "meta": _MAPPING.or_none,
    "tags": _MAPPING.or_none,
    "lease": _Rule("a Lease, its `ending`, its `claim` as a str, or None", (NoneType, str, Claim)),
    "ends_with": _Rule("a Lease, its `claim` as a str, or None", (Lease, str, NoneType)),
    "on_lost": _Rule("a function", (Callable,)).or_none,
    "path": _Rule("a Path or a str", (str, os.PathLike)),
    "token": _Rule(
        "a str, the Path of a file, a function that returns a str, or None", (str, os.PathLike, Callable, NoneType)
    ),
    "authority": _Rule("the path of a PEM file, or None", (str, os.PathLike, NoneType)),
}
_PARAMETERS = {
    "lease_value": "value",
    "lease_ttl": "ttl",
    "writer_lease_ttl": "lease_ttl",
    "after_token": "after",
    "transaction_key": "key",
    "session_prefix": "prefix",
    "session_ttl": "ttl",
    "queue_name": "name",
    "job_prefix": "prefix",
}
"""Rules for parameters that share their name with one of another type."""


def check(**arguments: object) -> None:
    """Raises TypeError. Messages never show a value, which may be a secret."""
    for name, value in arguments.items():
        rule = _RULES[name]
        if not isinstance(value, rule.accepted):
            raise _wrong(_PARAMETERS.get(name, name), rule.description, value)


def list_of(name: str, items: Iterable[T], kind: type | UnionType, description: str) -> list[T]:
    """Raises TypeError unless all items are of this kind."""
    if not isinstance(items, Iterable) or isinstance(items, bytes | bytearray):
        raise _wrong(name, f"a list of {description}", items)
    listed = list(items)
    for item in listed:
        if not isinstance(item, kind):
            raise TypeError(f"{name} must be a list of {description}, but it contains {type(item).__name__}")
    return listed


def names_of(name: str, names: str | Iterable[str]) -> list[str]:
    return [names] if isinstance(names, str) else list_of(name, names, str, "str, or a single str")


def tags_of(name: str, tags: Mapping[str, T], may_remove: bool = False) -> dict[str, T]:
    """Raises TypeError unless the values are text. With `may_remove`, they may be None."""
    description = "a dict with str or None values" if may_remove else "a dict with str values"
    try:
        copy = dict(tags)
    except (TypeError, ValueError):
        raise _wrong(name, description, tags) from None
    for key, value in copy.items():
        if not isinstance(value, str) and not (may_remove and value is None):
            raise TypeError(f"{name} must be {description}, but the value of {key!r} is {type(value).__name__}")
    return copy


def _wrong(name: str, description: str, value: object) -> TypeError:
    return TypeError(f"{name} must be {description}, not {type(value).__name__}")
