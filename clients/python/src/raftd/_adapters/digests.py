"""A digest of a value that does not depend on the store that has returned it."""

import copyreg
import json
from collections.abc import Iterator, Mapping, Set
from hashlib import blake2b
from typing import Any

DIGEST_BYTES = 16


def digest(*values: Any) -> bytes:
    """The same for equal contents, in any process and from any store."""
    return blake2b(_text(values).encode(), digest_size=DIGEST_BYTES).digest()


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
