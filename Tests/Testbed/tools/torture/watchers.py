"""Watches that go on at another node, as one stream."""

import json
import random
import threading
import time
from collections.abc import Iterable, Iterator
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException
from urllib.parse import quote

from testbed.linearizability.history import History, now

from .clients import Place

TIMEOUT_SECONDS = 3.0
# After that long a watcher moves on of its own accord.
STAY_SECONDS = 6.0


class TortureWatcher(threading.Thread):
    """Follows a prefix from a revision on until it has seen the event of `last_key`, or is told to end."""

    def __init__(self, number: int, places: list[Place], prefix: str, from_revision: int, last_key: str, seed: str):
        super().__init__(daemon=True)
        self.number = number
        self.places = places
        self.prefix = prefix
        self.from_revision = from_revision
        self.last_key = last_key
        self.dice = random.Random(seed)
        self.began = now()
        self.events: list[dict] = []
        self.last_id: str | None = None
        self.connections = 0
        self.is_over = threading.Event()
        self.failure: str | None = None

    def run(self) -> None:
        while not self.is_over.is_set() and self.failure is None:
            place = self.dice.choice(self.places)
            connection = HTTPConnection(place.host, place.port, timeout=TIMEOUT_SECONDS)
            with suppress(OSError, HTTPException), closing(connection):
                self.follow(place, connection)
            time.sleep(0.05)

    def follow(self, place: Place, connection: HTTPConnection) -> None:
        until = time.monotonic() + STAY_SECONDS
        path = f"/v1/watch?prefix={quote(self.prefix, safe='')}&from_revision={self.from_revision}"
        headers = {"Accept": "text/event-stream"} | ({"Last-Event-ID": self.last_id} if self.last_id else {})
        connection.request("GET", path, headers=headers)
        response = connection.getresponse()
        if response.status not in (200, 503):
            self.failure = f"{place.node_id} responds to a watch with {response.status}: {response.read()!r}"
        if response.status != 200:
            return
        self.connections += 1
        for fields in server_sent_events(response):
            if fields.get("event") == "error":
                return
            # Progress has an id, too.
            self.last_id = fields.get("id") or self.last_id
            if fields.get("event") in ("put", "delete"):
                revision, number = map(int, fields["id"].split("."))
                change = json.loads(fields["data"])
                self.events.append(
                    {"revision": revision, "n": number, "key": change["key"], "value": change.get("value")}
                )
                if change["key"] == self.last_key:
                    self.is_over.set()
            if self.is_over.is_set() or time.monotonic() > until:
                return

    def finish(self, timeout: float) -> None:
        self.join(timeout)
        self.is_over.set()
        self.join(TIMEOUT_SECONDS + 1)

    def record(self, history: History) -> bool:
        """The stream as one line; whether it reached its end."""
        events = list(self.events)
        is_whole = bool(events) and events[-1]["key"] == self.last_key
        # Of the last revision another event may have been on its way.
        until = events[-1]["revision"] - (0 if is_whole else 1) if events else self.from_revision - 1
        result = {"events": [event for event in events if event["revision"] <= until], "until": until}
        operation = {"watch": {"prefix": self.prefix, "from_revision": self.from_revision}}
        history.add(self.number, "any", self.began, operation, result)
        return is_whole


def server_sent_events(lines: Iterable[bytes]) -> Iterator[dict[str, str]]:
    """The fields of each complete event."""
    fields: dict[str, str] = {}
    for line in lines:
        if line in (b"\n", b"\r\n"):
            yield fields
            fields = {}
        else:
            name, _, value = line.decode().rstrip("\r\n").partition(":")
            fields[name] = fields.get(name, "") + value.removeprefix(" ")
