"""Which texts are embedded, and how vectors are stored: of length 1, as little-endian 32-bit floats."""

import struct
from collections.abc import Sequence
from math import hypot, isfinite
from typing import Any, cast

from langgraph.store.base import IndexConfig, PutOp, get_text_at_path

OPTIONS = ("dims", "embed", "fields", "text_fields", "distance_type", "ann_index_config")
"""With those of the stores for SQLite and PostgreSQL. An exact search needs no `ann_index_config`."""


def checked(index: IndexConfig) -> IndexConfig:
    """The index with `text_fields` as `fields`. Raises ValueError for an option that cannot take effect."""
    options: dict[str, Any] = dict(index)
    # LangGraph's stores add names with two underscores to their own copy.
    if unknown := [name for name in options if name not in OPTIONS and not name.startswith("__")]:
        raise ValueError(f"the index has the unknown option {unknown[0]!r}: RaftdStore takes dims, embed and fields")
    if options.get("distance_type") not in (None, "cosine"):
        raise ValueError(
            f"RaftdStore ranks only by cosine similarity, not by {options['distance_type']!r}: omit distance_type. "
            "For embeddings of length 1, the order is the same."
        )
    if text_fields := options.get("text_fields"):
        if _paths(options.get("fields") or text_fields) != _paths(text_fields):
            raise ValueError("the index has different values for fields and text_fields: pass only fields")
        options["fields"] = text_fields
    return cast(IndexConfig, options)


def texts(put: PutOp, index: IndexConfig | None) -> list[str]:
    """The texts by which an item is found."""
    if not index or put.value is None or put.index is False:
        return []
    paths = (index.get("fields") or ["$"]) if put.index is None else put.index
    return list(dict.fromkeys(text for path in _paths(paths) for text in get_text_at_path(dict(put.value), path)))


def unit(vector: Sequence[float], dimensions: int | None) -> list[float]:
    """The vector at length 1, unless it is 0. Raises ValueError for other dimensions, infinity and NaN."""
    if dimensions not in (None, len(vector)):
        raise ValueError(f"the embedding has {len(vector)} dimensions and the index {dimensions}: correct its dims")
    length = hypot(*vector) or 1.0
    if not isfinite(length):
        raise ValueError("the embedding has a number that is not finite: check the function given as embed")
    return [float(number) / length for number in vector]


def packed(vector: Sequence[float]) -> bytes:
    return struct.pack(f"<{len(vector)}f", *vector)


def _paths(paths: str | Sequence[str]) -> list[str]:
    return [paths] if isinstance(paths, str) else list(paths)
