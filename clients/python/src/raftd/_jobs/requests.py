"""The requests of a job queue: `/v1/queues/NAME`. The server decides which jobs a claim gets."""

import json
from dataclasses import dataclass, replace
from typing import Any

from .._http.lanes import Lane
from .._http.messages import Answer, Call, Request, segment


@dataclass(frozen=True)
class Routes:
    name: str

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
