"""The JSON of messages, which may exceed what raftd or the `json` module accepts."""

import json
import re
from collections.abc import Iterator
from dataclasses import fields, is_dataclass
from decimal import Decimal
from typing import Any

MAX_DEPTH = 48
"""The deepest nesting that raftd accepts in `data`."""

_CONTAINERS = (dict, list, tuple)
_PLAIN = json.JSONDecoder()
# Decimal is exempt from Python's limit on the digits of an int.
_SCALARS = json.JSONDecoder(parse_int=lambda digits: int(Decimal(digits)))
_PUNCTUATION = re.compile(r"[\s,:]*")


def is_record(value: object) -> bool:
    """True for a Pydantic model or an instance of a dataclass."""
    if type(value) is dict or isinstance(value, type):
        return False
    return hasattr(value, "model_dump") or is_dataclass(value)


def members(record: Any) -> Any:
    """A Pydantic model in the form that it validates, or the fields of a dataclass. Raises TypeError for the rest."""
    if not is_record(record):
        raise TypeError(f"{type(record).__name__} is not JSON serializable: convert it to a dict, list, str or number")
    if hasattr(record, "model_dump"):
        return record.model_dump(mode="json", by_alias=True)
    return {field.name: getattr(record, field.name) for field in fields(record)}


_STRICT = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=members)
_LENIENT = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), default=members)


def strict(data: Any, max_values: int) -> tuple[bytes, int] | None:
    """The data as compact UTF-8 JSON, and its number of values. None if it has to be sent as text."""
    try:
        encoded = _STRICT.encode(data).encode()
    except (ValueError, RecursionError):
        return None
    level = [data]
    count = 1
    for _ in range(MAX_DEPTH + 1):
        children: list[Any] = []
        has_containers = False
        for value in level:
            if type(value) is not str and isinstance(value, _CONTAINERS):
                has_containers = True
                children += value.values() if isinstance(value, dict) else value
        if not has_containers:
            return (encoded, count) if count <= max_values else None
        level = children
        count += len(level)
    return None


def dumps(data: Any) -> str:
    """Compact JSON with NaN, any depth and any integer. Lone surrogates are escaped, so it is valid Unicode."""
    try:
        text = _LENIENT.encode(data)
    except (ValueError, RecursionError):
        text = _dumps_iteratively(data)
    return text.encode(errors="backslashreplace").decode()


def loads(text: str | bytes) -> Any:
    """The inverse of `dumps`. Raises ValueError."""
    try:
        # A node's response has no white space around it, for which `json.loads` would search twice.
        if isinstance(text, str) and text[:1] == "{" and text[-1] == "}":
            value, end = _PLAIN.raw_decode(text)
            if end == len(text):
                return value
        return json.loads(text)
    except json.JSONDecodeError:
        raise
    except (ValueError, RecursionError):
        return _loads_iteratively(text if isinstance(text, str) else text.decode())


def _dumps_iteratively(data: Any) -> str:
    pieces: list[str] = []
    # The open containers by identity, innermost last: the remaining children, and the closing bracket.
    stack: dict[int, tuple[Iterator[tuple[str, Any]], str]] = {0: (iter([("", data)]), "")}
    while stack:
        children, closing = next(reversed(stack.values()))
        if (child := next(children, None)) is None:
            pieces.append(closing)
            stack.popitem()
            continue
        lead, value = child
        if id(value) in stack:
            raise ValueError("a message contains itself, which JSON cannot express")
        if isinstance(value, _CONTAINERS):
            brackets = "{}" if isinstance(value, dict) else "[]"
            pieces.append(lead + brackets[0])
            stack[id(value)] = (_children(value), brackets[1])
        else:
            pieces.append(lead + (str(Decimal(value)) if type(value) is int else _LENIENT.encode(value)))
    return "".join(pieces)


def _children(container: Any) -> Iterator[tuple[str, Any]]:
    """Each child with the text that precedes it."""
    for position, item in enumerate(container):
        comma = "," if position else ""
        if isinstance(container, dict):
            yield comma + _LENIENT.encode({item: 0})[1:-2], container[item]
        else:
            yield comma, item


def _loads_iteratively(text: str) -> Any:
    """Does not check commas and colons."""
    stack: list[list[Any]] = [[]]
    position = 0
    while (gap := _PUNCTUATION.match(text, position)) and gap.end() < len(text):
        mark = text[gap.end()]
        position = gap.end() + 1
        if mark in "[{":
            stack.append([])
        elif mark in "]}" and len(stack) > 1:
            items = stack.pop()
            stack[-1].append(items if mark == "]" else dict(zip(map(str, items[::2]), items[1::2], strict=True)))
        else:
            value, position = _SCALARS.raw_decode(text, gap.end())
            stack[-1].append(value)
    if len(stack) > 1 or len(stack[0]) != 1:
        raise ValueError("the text is not one JSON value")
    return stack[0][0]
