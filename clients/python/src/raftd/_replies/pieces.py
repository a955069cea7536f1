"""The pieces of a reply as JSON that a browser can parse. A log accepts more: NaN, and any depth or integer."""

import json
from contextvars import ContextVar
from typing import Any

from .._base.json import members
from .._logs.writes import Message, encoded, message_of
from .ciphers import Cipher, seal_piece

UNCHECKED_BYTES = 32 << 10
"""A piece up to this size is assumed to fit one write."""
RUN: ContextVar[Any] = ContextVar("raftd_run", default=None)
"""The framework's run whose output is on its way through a reply's `write`, which the application may have wrapped."""


def entry_of(data: Any, cipher: Cipher | None = None) -> bytes:
    """Raises TypeError or ValueError for a piece that readers could not get."""
    piece = message_of(data)
    if piece.id is None and not isinstance(piece.data, str):
        try:
            piece = Message(json.loads(json.dumps(piece.data, default=members)))
        except (ValueError, RecursionError) as error:
            problem = "it is nested too deeply" if isinstance(error, RecursionError) else error
            raise ValueError(
                f"readers cannot get this piece as JSON ({problem}). Nothing was written: convert or omit that value."
            ) from None
    (entry,) = encoded([Message(seal_piece(cipher, piece.data), piece.id)])
    return entry


def readable(data: Any) -> str | None:
    """The JSON of a stored piece, with null for NaN and Infinity. None if it exceeds what `json` can encode."""
    try:
        try:
            return json.dumps(data, allow_nan=False)
        except ValueError:
            return json.dumps(json.loads(json.dumps(data), parse_constant=lambda _: None))
    except (ValueError, RecursionError):
        return None
