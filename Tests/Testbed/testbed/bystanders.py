"""Clients that another load must not disturb: a writer with idempotency keys, and two watches of all session logs."""

import http.client
import json
import threading
from collections.abc import Callable, Iterator
from contextlib import closing

from .client import Client
from .node import NodeFailure
from .ports import LOOPBACK

LOG = "bystander"
WRITE_PAUSE_SECONDS = 0.01
TIMEOUT_SECONDS = 60.0


class Bystanders:
    """They run within a `with`, each at one of three ports. One watch stays connected. The other disconnects for
    `pause_seconds` whenever it has caught up. Both must report each write once and in order."""

    def __init__(self, ports: list[int], pause_seconds: float):
        self.writes = 0
        self.resumptions = 0
        self.violations: list[str] = []
        self._client = Client(ports[0], TIMEOUT_SECONDS)
        self._stopping = threading.Event()
        jobs = {
            "the keyed writer": self._write,
            "the open watch": lambda: self._watch(ports[1], None),
            "the resuming watch": lambda: self._watch(ports[2], pause_seconds),
        }
        self._threads = [threading.Thread(target=self._run, args=job, daemon=True) for job in jobs.items()]

    def __enter__(self) -> "Bystanders":
        self._first_revision = self._append("first")
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stopping.set()
        for thread in self._threads:
            thread.join(0 if self.violations else TIMEOUT_SECONDS)
            if thread.is_alive() and not self.violations:
                self.violations.append("the last keyed write did not reach both watches")

    def _run(self, name: str, job: Callable[[], None]) -> None:
        try:
            job()
        except Exception as error:
            self.violations.append(f"{name}: {error!r}")

    def _write(self) -> None:
        with self._client:
            while not self._stopping.wait(WRITE_PAUSE_SECONDS):
                self._append("next")
            self._append("last")

    def _append(self, data: str) -> int:
        headers = {"Content-Type": "application/json", "Idempotency-Key": f"{LOG}-{self.writes}"}
        body = json.dumps({"append": [{"data": data}]}).encode()
        response = self._client.request("POST", f"/v1/sessions/{LOG}", body, headers)
        if response.status != 200:
            raise NodeFailure(f"{response.status} {response.text}")
        self.writes += 1
        return response.json()["revision"]

    def _watch(self, port: int, pause_seconds: float | None) -> None:
        headers: dict[str, str] = {}
        count = 0
        while True:
            with closing(http.client.HTTPConnection(LOOPBACK, port, TIMEOUT_SECONDS)) as connection:
                connection.request("GET", f"/v1/watch?sessions=&from_revision={self._first_revision}", headers=headers)
                for event_id, entry in _appends(connection.getresponse()):
                    if (entry["session"], entry["index"]) != (LOG, count):
                        raise NodeFailure(f"expected entry {count} of {LOG}, got {entry}")
                    if entry["data"] == "last":
                        return
                    count += 1
                    headers["Last-Event-ID"] = event_id
                    if pause_seconds is not None and count >= self.writes:
                        break
            self._stopping.wait(pause_seconds)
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
