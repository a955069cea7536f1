"""Which values a filter matches, and which namespaces a condition."""

import operator
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from langgraph.store.base import MatchCondition

EQUALITIES = {"$eq": operator.eq, "$ne": operator.ne}
ORDERS = {"$gt": operator.gt, "$gte": operator.ge, "$lt": operator.lt, "$lte": operator.le}


def has_fields(value: Any, fields: Mapping[str, Any]) -> bool:
    """Whether each field of the filter matches. A missing one is None. Raises ValueError for an unknown operator."""
    return isinstance(value, Mapping) and all(_matches(value.get(name), wanted) for name, wanted in fields.items())


def meets(namespace: tuple[str, ...], condition: MatchCondition) -> bool:
    """Whether the namespace begins or ends with the path, in which `*` is any label."""
    if condition.match_type not in ("prefix", "suffix"):
        raise ValueError(f"unknown match_type {condition.match_type!r}: use prefix or suffix")
    spare = len(namespace) - len(condition.path)
    labels = namespace if condition.match_type == "prefix" else namespace[spare:]
    return spare >= 0 and all(wanted in ("*", label) for wanted, label in zip(condition.path, labels, strict=False))


def _matches(value: Any, wanted: Any) -> bool:
    match wanted:
        case dict() if any(str(name).startswith("$") for name in wanted):
            return all(_compares(value, name, operand) for name, operand in wanted.items())
        case dict():
            return has_fields(value, wanted)
        case list() | tuple():
            return isinstance(value, list | tuple) and len(value) == len(wanted) and all(map(_matches, value, wanted))
    return bool(value == wanted)


def _compares(value: Any, name: str, operand: Any) -> bool:
    """Orders compare as numbers what reads as numbers, else like with like, such as dates. The rest does not match."""
    if name in EQUALITIES:
        return bool(EQUALITIES[name](value, operand))
    if name not in ORDERS:
        raise ValueError(f"unknown filter operator {name!r}: use one of {', '.join([*EQUALITIES, *ORDERS])}")
    with suppress(TypeError, ValueError):
        value, operand = float(value), float(operand)
    try:
        return bool(ORDERS[name](value, operand))
    except TypeError:
        return False
