"""What a program has done to a node, as another program sees it over HTTP."""

import json
from contextlib import closing
from http.client import HTTPConnection
from typing import Any
from urllib.parse import quote

from testbed.node import Node

from .records import Record, normalized

MARKER = "observer"
OPAQUE = ("langgraph/", "claude/")
"""The number and contents of these entries depend on timing. A record has the history that the framework loads."""


class Observer:
    def __init__(self, node: Node):
        self._node = node
        self._first = self._mark()

    def finish(self) -> Record:
        """Also deletes all data, for the next program."""
        record = {"watch": self._watch(self._mark()), "stored": []}
        for log in self._list("sessions?detail=true&state=true", "sessions"):
            path = f"sessions/{quote(log['name'], safe='')}"
            if _is_opaque(log["name"]):
                record["stored"].append({name: log[name] for name in ("name", "ttl", "closed")})
            else:
                # The size depends on the number of digits in timestamps.
                del log["size"]
                record["stored"].append(log | {"entries": self._list(f"{path}/entries?state=false", "entries")})
            self._request("DELETE", path)
        for key in self._list("kv?prefix=", "entries"):
            if not _is_opaque(key["key"]):
                record["stored"].append(key)
            self._request("DELETE", f"kv/{quote(key['key'])}")
        for heap in self._list("heaps?contents=true", "results") + self._list("heaps?prefix=", "results"):
            record["stored"].append(heap)
            self._request("DELETE", f"heaps/{quote(heap['heap'], safe='')}")
        record["stored"].sort(key=lambda each: json.dumps(normalized(each)))
        return record

    def _watch(self, last: int) -> list[Any]:
        """The events of each name in order. For an opaque name, only which types occur."""
        events: list[Any] = []
        with closing(HTTPConnection(self._node.site.host, self._node.client_port, timeout=60)) as connection:
            connection.request("GET", f"/v1/watch?prefix=&sessions=&heaps=&from_revision={self._first + 1}")
            for line in connection.getresponse():
                field, _, value = line.decode().strip().partition(": ")
                if field == "event":
                    kind = value
                elif field == "data" and kind != "progress":
                    data = json.loads(value)
                    if data["revision"] == last:
                        return sorted(events, key=lambda each: each[0])
                    name = normalized(data.get("session") or data.get("key") or data["heap"])
                    if not _is_opaque(name):
                        events.append([name, kind, data])
                    elif [summary := f"{name} {kind}"] not in events:
                        events.append([summary])
        raise ConnectionError(f"the watch ended before revision {last}")

    def _mark(self) -> int:
        return self._request("PUT", f"kv/{MARKER}")["revision"]

    def _list(self, path: str, field: str) -> list[Any]:
        page = self._request("GET", f"{path}&limit=1000")
        assert page["next"] is None, f"{path} has more than one page"
        return page[field]

    def _request(self, method: str, path: str) -> Any:
        with self._node.client(self._node.client_port, 60) as client:
            response = client.request(method, f"/v1/{path}")
        assert response.status < 300, f"{method} {path}: {response.text}"
        return response.json()


def _is_opaque(name: str) -> bool:
    return name.startswith(OPAQUE) or "/@raftd/" in name
