"""How a queue is stored, as docs/reference/jobs.md specifies it. The JavaScript client uses the same keys."""

import json
import re
import time
from contextlib import suppress
from dataclasses import dataclass, fields, replace
from typing import Any, NamedTuple

from .. import _json
from .._arguments import check
from .._transactions import Delete, Put

MAX_NAME_BYTES = 200
MAX_ID_BYTES = 512
MAX_RECORD_BYTES = 1 << 20
MAX_DELAY_SECONDS = 1e9
"""Keeps a due time within 16 digits."""
_POSITION = re.compile(r"([0-9]{16})/(.*)", re.DOTALL)
_OWN_NAME = re.compile(r"[0-9A-Za-z/_-]{1,64}")
"""Of a worker, or of its lease after the queue's prefix."""


def wall_time(delay: float = 0.0) -> int:
    """Microseconds since 1970."""
    return time.time_ns() // 1000 + int(delay * 1e6)


class Layout:
    """The key prefixes of one queue. Workers watch `live`, which has no job's data."""

    def __init__(self, name: str):
        check(queue_name=name)
        if not 0 < len(name.encode()) <= MAX_NAME_BYTES or "/" in name:
            raise ValueError(f"the name of a queue must have 1 to {MAX_NAME_BYTES} bytes, and no slash")
        self.name = name
        self.root = "queues/" + name + "/"
        self.jobs = self.root + "jobs/"
        self.failed = self.root + "failed/"
        self.live = self.root + "live/"
        self.ready = self.live + "ready/"
        self.delayed = self.live + "delayed/"
        self.running = self.live + "running/"
        self.workers = self.live + "workers/"
        self.slots = self.live + "slots/"

    def waiting_key(self, id: str, due: int, is_delayed: bool) -> str:
        return f"{self.delayed if is_delayed else self.ready}{due:016}/{id}"


def position_of(name: str) -> tuple[int, str]:
    """The due time and the id in the key of a waiting job, without its prefix."""
    match = _POSITION.fullmatch(name)
    return (int(match[1]), match[2]) if match else (0, name)


@dataclass(frozen=True, slots=True)
class Progress:
    """The value of a job's ready, delayed, running or failed key."""

    failures: int = 0
    deaths: int = 0
    token: int = 0
    """Of the last lease under which the job ran."""
    lease: str = ""
    worker: str = ""
    alone: bool = False
    time: int = 0
    """When a running job was due, or a failed one was set aside."""
    reason: str = ""

    def encode(self) -> str:
        return json.dumps({name: value for name in _PROGRESS_TYPES if (value := getattr(self, name))})

    @staticmethod
    def decode(value: bytes) -> "Progress":
        """Invalid members get their defaults, so that a damaged key loses only its counts."""
        members = object_of(value)
        valid = {name: each for name, each in members.items() if type(each) is _PROGRESS_TYPES.get(name)}
        return Progress(**{name: each for name, each in valid.items() if type(each) is not int or 0 <= each < 10**16})


_PROGRESS_TYPES = {field.name: field.type for field in fields(Progress)}


class Entry(NamedTuple):
    """The key that gives a job its state. Entries sort by their due time."""

    due: int
    key: str
    id: str
    revision: int
    progress: Progress


def running_entry(layout: Layout, key: str, value: bytes, revision: int) -> Entry:
    """Drops names that no worker has written, since a request with them could never succeed."""
    progress = Progress.decode(value)
    has_lease = progress.token and progress.lease.startswith(layout.root)
    if not (has_lease and _OWN_NAME.fullmatch(progress.lease, len(layout.root))):
        progress = replace(progress, lease="")
    if not _OWN_NAME.fullmatch(progress.worker):
        progress = replace(progress, worker="")
    return Entry(progress.time, key, key[len(layout.running) :], revision, progress)


class ReplyLink(NamedTuple):
    """The reply that a job writes."""

    conversation: str
    id: str
    framework: bool


def object_of(value: bytes) -> dict[str, Any]:
    """Empty unless the value is a JSON object."""
    with suppress(ValueError, RecursionError):
        if value and isinstance(document := json.loads(value.decode()), dict):
            return document
    return {}


def reply_of(record: dict[str, Any]) -> ReplyLink | None:
    match record.get("reply"):
        case {"conversation": str(conversation), "id": str(id), "framework": bool(framework)} if conversation and id:
            return ReplyLink(conversation, id, framework)
    return None


class NewJob:
    """What `Queue.job` returns. Pass it as `job=` of a reply's `start`, of `resume` or of `decide`."""

    def __init__(self, layout: Layout, data: Any, id: str | None, delay: float):
        check(id=id, delay=delay)
        if id is not None and not 0 < len(id.encode()) <= MAX_ID_BYTES:
            raise ValueError(f"the id of a job must have 1 to {MAX_ID_BYTES} bytes")
        if not 0 <= delay <= MAX_DELAY_SECONDS:
            raise ValueError(f"delay must be 0 to {MAX_DELAY_SECONDS:.0f} seconds, not {delay}")
        self._layout = layout
        self._id = id
        self._delay = delay
        self._data = json.dumps(data, allow_nan=False, separators=(",", ":"), default=_json.members)
        if len(self._data) > MAX_RECORD_BYTES:
            raise ValueError(
                f"the data of a job exceeds {MAX_RECORD_BYTES} bytes. Store it in a heap, and pass its name."
            )

    def _writes(self, id: str, reply: ReplyLink | None = None) -> list[Put | Delete]:
        link = "" if reply is None else f',"reply":{json.dumps(reply._asdict())}'
        return [
            Put(self._layout.jobs + id, f'{{"data":{self._data}{link}}}'),
            Put(self._layout.waiting_key(id, wall_time(self._delay), self._delay > 0), "{}"),
            Delete(self._layout.failed + id),
        ]


def check_job(job: object) -> None:
    if job is not None and not isinstance(job, NewJob):
        raise TypeError(f"job must be the result of queue.job(data), or None, not {type(job).__name__}")
