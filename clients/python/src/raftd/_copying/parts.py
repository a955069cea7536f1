"""A conversation as parts with digests, and which side of a copy has changed them. Nothing here does I/O."""

import copyreg
import json
from collections import defaultdict
from collections.abc import Hashable, Iterator, Mapping, Set
from hashlib import blake2b
from typing import Any, NamedTuple

DIGEST_BYTES = 16


class Part(NamedTuple):
    """An item, event or checkpoint, or the writes of a task."""

    sequence: Hashable
    """The parts of one sequence have an order, and a store adds only at its end."""
    value: Any


Parts = dict[bytes, Part]
"""By digest, in the order in which they are written. Empty if the conversation does not exist."""


def digest(*values: Any) -> bytes:
    """The same for equal contents, in any process and from any store."""
    return blake2b(_text(values).encode(), digest_size=DIGEST_BYTES).digest()


def compare(source: Set[bytes], target: Set[bytes], base: Set[bytes]) -> str:
    """The state of the target: unchanged, behind, ahead or conflict. `base` is what both last had in common."""
    if not _has_changed(target, source, base):
        return "unchanged" if source == target else "behind"
    # An absent target may also mean that the journal is that of another store, so it is always reported.
    return "ahead" if target and not _has_changed(source, target, base) else "conflict"


def _has_changed(side: Set[bytes], other: Set[bytes], base: Set[bytes]) -> bool:
    """Whether `side` has added or removed a part since `base`, and `other` has not done the same."""
    return bool(side - base - other or (base & other) - side)


def is_prefix(target: Parts, source: Parts) -> bool:
    """Whether adding the missing parts makes the target equal to the source."""
    wanted = _sequences(source)
    return all(wanted[name][: len(digests)] == digests for name, digests in _sequences(target).items())


def _sequences(parts: Parts) -> defaultdict[Hashable, list[bytes]]:
    sequences = defaultdict(list)
    for each, part in parts.items():
        sequences[part.sequence].append(each)
    return sequences


def _text(value: Any) -> str:
    return json.dumps(_plain(value), sort_keys=True)


def _plain(value: Any) -> Any:
    """JSON, without what stores change: tuples become lists, and PostgreSQL returns 1e22 as an integer."""
    if value is None or isinstance(value, str | int):
        return value
    if isinstance(value, float):
        return int(value) if value.is_integer() else value
    if isinstance(value, list | tuple | Iterator):
        return list(map(_plain, value))
    if isinstance(value, Mapping):
        return {key if isinstance(key, str) else _text(key): _plain(each) for key, each in value.items()}
    if isinstance(value, Set):
        return sorted(map(_text, value))
    if isinstance(value, bytes):
        return ["bytes", blake2b(value).hexdigest()]
    if hasattr(value, "__qualname__"):
        return value.__qualname__
    if hasattr(value, "__pydantic_extra__"):
        return [type(value).__name__, _plain(vars(value)), _plain(value.__pydantic_extra__)]
    reduce = copyreg.dispatch_table.get(type(value))
    return _plain(reduce(value) if reduce else value.__reduce_ex__(4))
