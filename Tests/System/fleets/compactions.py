"""Histories whose first item tells what all the others must be, and the rounds that replace them."""

from dataclasses import dataclass
from random import Random
from typing import Any

from raftd import Session

FAULTS = ("cancel early", "kill leader", "cancel", "kill worker", "cancel")
METHODS = ("replace_items", "automatic", "manual")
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


@dataclass(frozen=True)
class Round:
    history: History
    method: str
    fault: str
    request: int
    """The number of requests before the fault: of the replacement, or with `cancel early` of the whole run."""
    delay: float
    """In seconds, from the start of the next request to the fault."""

    @classmethod
    def draw(cls, random: Random, number: int, max_items: int, max_bytes: int) -> "Round":
        """Every other history has the full size."""
        count = max_items if number % 2 else round(max_items ** random.random())
        item_bytes = min((max_bytes if number % 2 else random.randrange(max_bytes)) // count, 500_000)
        fault = FAULTS[number % len(FAULTS)]
        requests = 8 if fault == "cancel early" else max(count // 1000, count * item_bytes // 10**6) + 4
        # Half of the faults are near the commit.
        request = random.randrange(random.choice([0, requests - 4]), requests)
        method = METHODS[number % len(METHODS)]
        return cls(History(number, count, item_bytes), method, fault, request, random.uniform(0, 0.005))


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
