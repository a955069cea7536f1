"""Which values a filter matches, and which namespaces a condition."""

import operator
from collections.abc import Callable, Mapping
from contextlib import suppress
from decimal import Decimal
from typing import Any

from langgraph.store.base import MatchCondition

EQUALITIES = {"$eq": operator.eq, "$ne": operator.ne}
ORDERS = {"$gt": operator.gt, "$gte": operator.ge, "$lt": operator.lt, "$lte": operator.le}
LOGICAL: dict[str, Callable[[list[bool]], bool]] = {"$and": all, "$or": any, "$nor": lambda results: not any(results)}


def has_fields(value: Any, fields: Mapping[str, Any]) -> bool:
    """Whether each field of the filter matches. A missing one is None. Raises ValueError for an unknown operator."""
    return isinstance(value, Mapping) and all(_has_field(value, name, wanted) for name, wanted in fields.items())


def meets(namespace: tuple[str, ...], condition: MatchCondition) -> bool:
    """Whether the namespace begins or ends with the path, in which `*` is any label."""
    if condition.match_type not in ("prefix", "suffix"):
        raise ValueError(f"unknown match_type {condition.match_type!r}: use prefix or suffix")
    spare = len(namespace) - len(condition.path)
    labels = namespace if condition.match_type == "prefix" else namespace[spare:]
    return spare >= 0 and all(wanted in ("*", label) for wanted, label in zip(condition.path, labels, strict=False))


def _has_field(value: Mapping[str, Any], name: str, wanted: Any) -> bool:
    """A logical operator counts as a field's name in a value that has such a field."""
    if name not in value:
        if name == "$not" and isinstance(wanted, dict):
            return not has_fields(value, wanted)
        if name in LOGICAL and isinstance(wanted, list | tuple) and all(isinstance(each, dict) for each in wanted):
            return LOGICAL[name]([has_fields(value, each) for each in wanted])
    return _matches(value.get(name), wanted)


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
        value, operand = _number(value), _number(operand)
    try:
        return bool(ORDERS[name](value, operand))
    except TypeError:
        return False


def _number(value: Any) -> int | float:
    """An integer stays one, since a float has only 53 bits."""
    with suppress(TypeError, ValueError):
        return int(str(value)) if isinstance(value, str | Decimal) else operator.index(value)
    return float(value)
