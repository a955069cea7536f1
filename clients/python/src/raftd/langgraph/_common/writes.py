"""The writes of tasks that wait for the next checkpoint."""

from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from langgraph.checkpoint.base import WRITES_IDX_MAP, PendingWrite


class Write(NamedTuple):
    task_path: str
    task: str
    position: int
    """Among the writes of its task. Errors, interrupts and the like have negative ones."""
    channel: str
    value: Any


def numbered(writes: Sequence[tuple[str, Any]], task: str, task_path: str) -> list[Write]:
    return [
        Write(task_path, task, WRITES_IDX_MAP.get(channel, index), channel, value)
        for index, (channel, value) in enumerate(writes)
    ]


def merged(stored: Iterable[Write], new: Iterable[Write]) -> list[Write]:
    """A task may be carried out twice: then its first result stays. Errors, interrupts and the like are replaced."""
    writes = {write.position: write for write in stored}
    for write in new:
        if write.position < 0 or write.position not in writes:
            writes[write.position] = write
    return list(writes.values())


def pending(writes: Iterable[Write]) -> list[PendingWrite]:
    """In the order in which a graph applies them."""
    ordered = sorted(writes, key=lambda write: (write.task_path, write.task, write.position))
    return [(write.task, write.channel, write.value) for write in ordered]
