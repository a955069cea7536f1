"""Histories whose first item tells what all the others must be."""

from dataclasses import dataclass
from typing import Any

from raftd import Session

SESSION_ID = "chat"
LOG = f"openai/{SESSION_ID}"
STATE = {"title": "Trip"}
TTL = 86400
TURN = "a later turn"
"""The text of the questions and replies that runs append."""


@dataclass(frozen=True)
class History:
    generation: int
    count: int
    item_bytes: int

    def items(self) -> list[Any]:
        label = f"{self.generation} {self.count} {self.item_bytes}"
        return [{"role": "user", "content": f"{label} {n} ".ljust(self.item_bytes, "x")} for n in range(self.count)]


def stored_generation(log: Session) -> int:
    """Raises AssertionError unless the log has its state, its TTL, and one whole history followed only by turns."""
    contents = log.read()
    info = log.info()
    assert info and contents and contents.entries, "the history is gone"
    assert (contents.state, info.ttl) == (STATE, TTL), "the state or the TTL is gone"
    items = [entry.data for entry in contents.entries]
    history = History(*map(int, items[0]["content"].split()[:3]))
    is_whole = items[: history.count] == history.items() and all(TURN in str(item) for item in items[history.count :])
    assert is_whole, f"the {len(items)} stored items are not {history}"
    return history.generation
