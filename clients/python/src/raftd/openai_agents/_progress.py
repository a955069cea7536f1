"""What a rerun needs besides the conversation. It is stored before each turn's items, like a write-ahead log."""

from dataclasses import dataclass, field
from typing import Any, Literal

from .._adapters.conversations.output import Item
from ._items import after_question, public
from ._paused import approvals_of
from ._records import Store

RECORD = "progress"
RUNNING_TTL = 86400.0
ENDED_TTL = 3600.0


@dataclass
class Progress:
    reply: str
    status: Literal["new", "running", "paused", "finished", "blocked"] = "new"
    """`blocked` if an output guardrail has not accepted the answer."""
    shown: list[Item] = field(default_factory=list)
    decided: list[str] = field(default_factory=list)
    """The calls whose decisions were applied. If there are any, the run has continued from the stored paused run."""
    handoffs: list[dict[str, Any]] = field(default_factory=list)
    """The `tool`, `arguments` and target `agent` of each handoff since the run began or resumed."""
    runner: dict[str, Any] = field(default_factory=dict)
    """See `_state.counters`. A finished run has `result`, the output of a tool that has ended it, and `is_text` if the
    tool has returned that as a string."""
    input: list[Any] | None = None
    """The model's next input, if it may differ from the conversation."""
    paused: dict[str, Any] | None = None
    """See `_paused.serialized`."""

    async def save(self, store: Store, items: list[Any]) -> None:
        """`items` are about to be appended, in their stored form."""
        ttl = RUNNING_TTL if self.status == "running" else ENDED_TTL
        await store.save(RECORD, {"progress": vars(self), "position": await store.position(), "items": items}, ttl)

    @classmethod
    async def recover(cls, store: Store, reply: str, start: int | None) -> "Progress":
        """Completes the last attempt's write. `start` is the index at which the run's items begin."""
        position = await store.position()
        record = await store.load(RECORD)
        if record and record["progress"]["reply"] == reply:
            if record["items"] and record["position"] == position:
                await store.held._in_turn(lambda log: log.write(append=record["items"]))
            return cls(**record["progress"])
        if start is None or start == position[1]:
            return cls(reply)
        # No turn has ended, the record has expired, or client 0.7 began the run. A compaction may shorten the log.
        items = after_question(await store.items_since(min(start, position[1] - 1)))
        if await approvals_of(store.held):
            return cls(reply, "paused", public(items))
        if all("role" in each and isinstance(each.get("content"), str) for each in items):
            return cls(reply)
        return cls(reply, "finished" if items[-1].get("role") == "assistant" else "running", public(items))


async def ends_within_a_run(store: Store) -> bool:
    """True if the turn that was recorded last is yet to be stored, or ends the conversation but not the run."""
    if not (record := await store.load(RECORD)):
        return False
    (epoch, index), position = record["position"], await store.position()
    is_stored = position == [epoch, index + len(record["items"])]
    # The SDK stores no item of a paused turn if an output guardrail may have to check a tool's result.
    return bool(record["progress"]["status"] in ("running", "paused") if is_stored else position == [epoch, index])
