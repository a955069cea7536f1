"""The keys (docs/reference/jobs.md) with which a reply queues its job in the same write."""

import json
import time
from typing import Any

from .._base import json as _json
from .._base.pickles import stored_in
from .._core.arguments import check
from .._kv.transactions import Delete, Put


@stored_in("raftd._jobs.layout")
class Layout:
    def __init__(self, name: str):
        check(queue_name=name)
        if not 0 < len(name.encode()) <= 200 or "/" in name:
            raise ValueError("the name of a queue must have 1 to 200 bytes, and no slash")
        self.name = name
        root = "queues/" + name + "/"
        self.jobs, self.failed = root + "jobs/", root + "failed/"
        self.ready, self.delayed, self.running = root + "live/ready/", root + "live/delayed/", root + "live/running/"


class NewJob:
    """What `Queue.job` returns. Pass it as `job=` of a reply's `start`, of `resume` or of `decide`."""

    def __init__(self, layout: Layout, data: Any, id: str | None, delay: float):
        check(id=id, delay=delay)
        if id is not None and not 0 < len(id.encode()) <= 512:
            raise ValueError("the id of a job must have 1 to 512 bytes")
        if not 0 <= delay <= 1e9:
            raise ValueError(f"delay must be 0 to 1,000,000,000 seconds, not {delay}")
        self._layout, self._id, self._delay = layout, id, delay
        text = json.dumps(data, ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=_json.members)
        encoded = text.encode(errors="backslashreplace")  # Escapes only lone surrogates.
        self._data = encoded.decode()
        if len(encoded) > 1 << 20:
            raise ValueError("the data of a job exceeds 1 MiB. Store it in a heap, and pass its name.")

    def _writes(self, id: str, reply: dict[str, Any]) -> list[Put | Delete]:
        due = time.time_ns() // 1000 + int(self._delay * 1e6)
        return [
            Put(self._layout.jobs + id, f'{{"data":{self._data},"reply":{json.dumps(reply)}}}'),
            Put(f"{self._layout.delayed if self._delay else self._layout.ready}{due:016}/{id}", "{}"),
            Delete(self._layout.failed + id),
        ]


def check_job(job: object) -> None:
    if job is not None and not isinstance(job, NewJob):
        raise TypeError(f"job must be the result of queue.job(data), or None, not {type(job).__name__}")
