"""Which texts are embedded, and how vectors are stored: of length 1, as little-endian 32-bit floats."""

import struct
from collections.abc import Sequence
from math import hypot, isfinite

from langgraph.store.base import IndexConfig, PutOp, get_text_at_path


def texts(put: PutOp, index: IndexConfig | None) -> list[str]:
    """The texts by which an item is found."""
    if not index or put.value is None or put.index is False:
        return []
    paths = (index.get("fields") or ["$"]) if put.index is None else put.index
    paths = [paths] if isinstance(paths, str) else paths
    return list(dict.fromkeys(text for path in paths for text in get_text_at_path(dict(put.value), path)))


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
