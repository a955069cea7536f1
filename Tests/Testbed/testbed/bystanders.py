"""Clients that another load must not disturb: a writer with idempotency keys, and two watches of all session logs."""

import http.client
import json
from collections.abc import Iterator
from contextlib import closing
from functools import partial

from .client import Client
from .node import NodeFailure
from .ports import LOOPBACK
from .recorder import Recorder

LOG = "bystander"
WRITE_PAUSE_SECONDS = 0.01
TIMEOUT_SECONDS = 60.0


class Bystanders(Recorder):
    """They run within a `with`, each at one of three ports. One watch stays connected. The other disconnects for
    `pause_seconds` whenever it has caught up. Both must report each write once and in order."""

    stop_seconds = TIMEOUT_SECONDS

    def __init__(self, ports: list[int], pause_seconds: float):
        watches = partial(self._watch, ports[1], None), partial(self._watch, ports[2], pause_seconds)
        super().__init__(self._write, *watches)
        self.resumptions = 0
        self._client = Client(ports[0], TIMEOUT_SECONDS)
        self._first_revision = self._append("first")

    def check(self) -> None:
        """Does not raise, so that a benchmark can print its figures first."""
        self.violations = [f"a bystander: {error!r}" for error in self.errors]

    def _write(self) -> None:
        with self._client:
            while not self.stopping.wait(WRITE_PAUSE_SECONDS):
                self._append("next")
            self._append("last")

    def _append(self, data: str) -> int:
        headers = {"Content-Type": "application/json", "Idempotency-Key": f"{LOG}-{len(self.acknowledged)}"}
        body = json.dumps({"append": [{"data": data}]}).encode()
        began = self.clock()
        response = self._client.request("POST", f"/v1/sessions/{LOG}", body, headers)
        if response.status != 200:
            raise NodeFailure(f"{response.status} {response.text}")
        return self.record(LOG, began, revision=response.json()["revision"]).revision

    def _watch(self, port: int, pause_seconds: float | None) -> None:
        headers: dict[str, str] = {}
        count = 0
        while True:
            with closing(http.client.HTTPConnection(LOOPBACK, port, TIMEOUT_SECONDS)) as connection:
                connection.request("GET", f"/v1/watch?sessions=&from_revision={self._first_revision}", headers=headers)
                for event_id, entry in _appends(connection.getresponse()):
                    # An entry that is gone before the watch reaches it has no data.
                    if (entry["session"], entry["index"]) != (LOG, count) or "data" not in entry:
                        raise NodeFailure(f"expected entry {count} of {LOG}, got {entry}")
                    if entry["data"] == "last":
                        return
                    count += 1
                    headers["Last-Event-ID"] = event_id
                    if pause_seconds is not None and count >= len(self.acknowledged):
                        break
            self.stopping.wait(pause_seconds)
            self.resumptions += 1


def _appends(response: http.client.HTTPResponse) -> Iterator[tuple[str, dict]]:
    """The ID and data of each append. Raises NodeFailure when the watch ends."""
    if response.status != 200:
        raise NodeFailure(f"{response.status} {response.read().decode()}")
    fields: dict[str, str] = {}
    for line in response:
        name, _, value = line.decode().rstrip().partition(": ")
        if name:
            fields[name] = value
        elif fields.pop("event", None) == "session_append":
            yield fields["id"], json.loads(fields["data"])
    raise NodeFailure(f"it ended after {fields}")
