"""How large the writes to a log may be."""

import json
from dataclasses import dataclass
from math import inf

from ... import RaftdError


@dataclass
class Sizes:
    """Those of one saver, in bytes."""

    part: int
    """The preferred size of a write."""
    limit: float = inf
    """The lowest --max-append-size that a node has reported. Nodes report it only when they reject a write."""

    def learn(self, error: Exception) -> float:
        """Records and returns the limit that the error names. Infinity if it names none."""
        fields = error._fields if isinstance(error, RaftdError) else {}
        limit: float = fields["limit"] if fields.get("option") == "--max-append-size" else inf
        self.limit = min(self.limit, limit)
        return limit


def json_size(value: object) -> int:
    """An upper bound of the bytes that a node counts for it."""
    return len(json.dumps(value, separators=(",", ":")))
