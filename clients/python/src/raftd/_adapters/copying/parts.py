"""A conversation as parts with digests, and which side of a copy has changed them. Nothing here does I/O."""

from collections import defaultdict
from collections.abc import Hashable, Set
from typing import Any, NamedTuple


class Part(NamedTuple):
    """An item, event or checkpoint, or the writes of a task."""

    sequence: Hashable
    """The parts of one sequence have an order, and a store adds only at its end."""
    value: Any


Parts = dict[bytes, Part]
"""By digest, in the order in which they are written. Empty if the conversation does not exist."""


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
