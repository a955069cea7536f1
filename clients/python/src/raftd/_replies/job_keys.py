"""A queue's routes, and the keys (docs/reference/jobs.md) with which a reply queues its job in the same write."""

import json
import time
from dataclasses import replace
from typing import Any

from .._base import json as _json
from .._core.arguments import check
from .._http.lanes import Lane
from .._http.messages import Answer, Call, Request, segment
from .._kv.transactions import Delete, Put


class Layout:
    def __init__(self, name: str):
        check(queue_name=name)
        if not 0 < len(name.encode()) <= 200 or "/" in name:
            raise ValueError("the name of a queue must have 1 to 200 bytes, and no slash")
        self.name = name
        root = "queues/" + name + "/"
        self.jobs, self.failed = root + "jobs/", root + "failed/"
        self.ready, self.delayed, self.running = root + "live/ready/", root + "live/delayed/", root + "live/running/"

    def call(self, method: str, route: str, body: str = "", headers: dict[str, str] | None = None) -> Call[Any]:
        """Its result is the response's JSON."""
        path = f"/v1/queues/{segment(self.name)}{route}"
        headers = {"Content-Type": "application/json"} if body else headers or {}
        return Call(Request(f"{method} {path}", method, path, headers, body.encode()), Answer.json)

    def claim(self, members: dict[str, Any]) -> Call[Any]:
        """It does not queue behind other calls. A wait is not a write, and returns the error `upgrade_pending`."""
        call = self.call("POST", "/claim", json.dumps(members))
        call.request.lane = Lane.WATCH
        if wait := members.get("wait"):
            return replace(call, wait=wait, needs_key=False, accepts=lambda a: a.error["code"] == "upgrade_pending")
        return call


class NewJob:
    """What `Queue.job` returns. Pass it as `job=` of a reply's `start`, of `resume` or of `decide`."""

    def __init__(self, layout: Layout, data: Any, id: str | None, delay: float):
        check(id=id, delay=delay)
        if id is not None and not 0 < len(id.encode()) <= 512:
            raise ValueError("the id of a job must have 1 to 512 bytes")
        if not 0 <= delay <= 1e9:
            raise ValueError(f"delay must be 0 to 1,000,000,000 seconds, not {delay}")
        self._layout, self._id, self._delay = layout, id, delay
        self._data = json.dumps(data, allow_nan=False, separators=(",", ":"), default=_json.members)
        if len(self._data) > 1 << 20:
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
