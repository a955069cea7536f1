"""The vectors of a listing, as one matrix with a row for each."""

from collections.abc import Iterable, Iterator, Sequence, Set
from dataclasses import dataclass
from functools import cache
from importlib import import_module
from itertools import groupby
from typing import Any

from ..._core.steps import Steps
from .._common.steps import Pacer
from .items import Listed

BLOCK_ROWS = 256
FIRST_ROWS = 100
"""Most queries need only this many of the best rows, so the others are sorted on demand."""
FLOAT_BYTES = 4

Row = tuple[Listed, bytes]
Scored = tuple[float, Listed]


@cache
def load_numpy() -> Any:
    """Only a store with an index pays for the import."""
    try:
        return import_module("numpy")
    except ImportError as error:
        raise ImportError("a RaftdStore with an index needs NumPy: pip install 'raftd[langgraph]'") from error


class Query:
    """A vector of length 1."""

    def __init__(self, vector: Sequence[float]):
        self.dimensions = len(vector)
        self._vector = load_numpy().array(vector, "<f4")

    def scores(self, rows: bytes) -> Sequence[float]:
        """The cosine with each of the packed vectors."""
        # One dot product for each row. A matrix product rounds by the row's position, so equal vectors would not tie.
        products = load_numpy().frombuffer(rows, "<f4").reshape(-1, 1, self.dimensions) @ self._vector
        scores: Sequence[float] = products.ravel()
        return scores


class Block:
    def __init__(self, rows: Sequence[Row]):
        self.owners = [owner for owner, _ in rows]
        self.keys = {owner.key for owner in self.owners}
        self.data = b"".join(vector for _, vector in rows)

    def rows_without(self, keys: Set[str]) -> list[Row]:
        size = len(self.data) // len(self.owners)
        return [
            (owner, self.data[row * size : (row + 1) * size])
            for row, owner in enumerate(self.owners)
            if owner.key not in keys
        ]


@dataclass(frozen=True)
class Matrix:
    """An update copies only the blocks that it changes, and shares the others with the searches in progress."""

    dimensions: int
    blocks: Sequence[Block] = ()
    """All but the last have BLOCK_ROWS rows."""

    @property
    def size(self) -> int:
        return sum(len(block.data) for block in self.blocks)

    def updated(self, removed: Set[str], added: Sequence[Row]) -> Steps["Matrix"]:
        blocks = []
        rows = list(added)
        pacer = Pacer()
        for block in self.blocks:
            if len(block.owners) == BLOCK_ROWS and block.keys.isdisjoint(removed):
                blocks.append(block)
            else:
                rows += block.rows_without(removed)
                yield from pacer.pause()
        for start in range(0, len(rows), BLOCK_ROWS):
            blocks.append(Block(rows[start : start + BLOCK_ROWS]))
            yield from pacer.pause()
        return Matrix(self.dimensions, blocks)

    def ranked(self, query: Query) -> Steps[Iterator[Scored]]:
        """Each item with its best score, highest first. Ties are in the order of the listing."""
        parts = []
        pacer = Pacer()
        for block in self.blocks:
            parts.append(query.scores(block.data))
            yield from pacer.pause()
        if not parts:
            return iter(())
        scores = load_numpy().concatenate(parts)
        return self._owners(scores, _descending(scores))

    def _owners(self, scores: Sequence[float], order: Iterable[int]) -> Iterator[Scored]:
        seen = set()
        for score, rows in groupby(order, scores.__getitem__):
            for owner in sorted(self.blocks[row // BLOCK_ROWS].owners[row % BLOCK_ROWS] for row in rows):
                if owner.key not in seen:
                    seen.add(owner.key)
                    yield float(score), owner


def _descending(scores: Any) -> Iterator[int]:
    numpy = load_numpy()
    position = max(len(scores) - FIRST_ROWS, 0)
    is_high = scores >= numpy.partition(scores, position)[position]
    for rows in map(numpy.flatnonzero, (is_high, ~is_high)):
        yield from rows[numpy.argsort(-scores[rows])].tolist()
