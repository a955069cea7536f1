"""A cluster that is a dictionary. It fails, or lets others go first, when it is told to."""

import asyncio
import json
from threading import RLock
from types import SimpleNamespace
from urllib.parse import parse_qsl, unquote

from raftd import AsyncClient, Client, KeyValue
from raftd._core.access import Access
from raftd._core.refusals import refusal
from raftd._http.messages import Answer, value_members, value_of
from raftd.langgraph._common.keys import LAYOUT_KEY

from . import memory_logs

NOWHERE = SimpleNamespace(access=Access(None, None, uses_tls=False))


class Cut(Exception):
    """The program ends here."""


HEAPS = "/v1/heaps/"
"""Heaps are among the entries, under their paths."""


class MemoryClient(Client):
    """Only what the checkpointer and the store use. It has no connection, so the client's `__init__` is left out.
    The cluster has switched to logs, and the key that says so is not among the entries."""

    heap_refusal: Answer | None = None
    """The answer to every request for a heap."""

    def __init__(self, entries=None, page_size=1000):
        self.entries = dict(entries or {})
        self.revision = max((entry.revision for entry in self.entries.values()), default=0)
        self.stages = {}
        self.changes_left = None
        """The writes until Cut is raised."""
        self.before_change = self.before_call = lambda: None
        self.calls = self.bytes_read = self.bytes_written = 0
        self._page_size = page_size
        self._lock = RLock()
        self._transport = SimpleNamespace(call=self._call, cluster=NOWHERE, pools=SimpleNamespace(is_closed=False))

    @property
    def size(self):
        return sum(len(entry.value) for entry in self.entries.values())

    def interpose(self, calls, action):
        """Runs `action` once, after so many more calls. Returns a list that then has its result."""
        due, results = self.calls + calls, []

        def before_call():
            if self.calls == due:
                self.before_call = lambda: None
                results.append(action())

        self.before_call = before_call
        return results

    def _call(self, call, lease=None):
        with self._lock:
            self.before_call()
            self.calls += 1
            path, _, query = call.request.path.partition("?")
            if path == "/v1/txn":
                answer = _json(self._transaction(json.loads(call.request.body)))
            elif path.startswith(HEAPS):
                answer = self.heap_refusal or self._heap(unquote(path), call.request)
                if answer.status >= 300 and not call.accepts(answer):
                    raise refusal(call.request, answer, False)
            elif path.startswith(memory_logs.SESSIONS):
                answer = memory_logs.respond(self, call.request, path, dict(parse_qsl(query)))
            elif unquote(path) == "/v1/kv/" + LAYOUT_KEY:
                answer = Answer(200, {"etag": "1"}, b"log")
            elif path == "/v1/kv":
                answer = _json(self._page(**dict(parse_qsl(query))))
            else:
                found = self.entries.get(unquote(path.removeprefix("/v1/kv/")))
                answer = Answer(200, {"etag": str(found.revision)}, found.value) if found else Answer(404)
            self.bytes_read += len(answer.body)
            return call.read(answer)

    def _page(self, prefix, limit, start_after="", values="true", delimiter=None):
        def name_of(key):
            end = key.find(delimiter, len(prefix)) if delimiter else -1
            return key if end < 0 else key[: end + 1]

        keys = (key for key in self.entries if key.startswith(prefix) and key > start_after)
        names = sorted({*map(name_of, keys)} - {start_after})
        page = names[: min(int(limit), self._page_size)]
        prefixes = [name for name in page if delimiter and name[len(prefix) :].endswith(delimiter)]
        entries = [self._document(key, values == "true") for key in page if key not in prefixes]
        return {"entries": entries, "prefixes": prefixes, "next": page[-1] if page != names else None}

    def _document(self, key, has_value=True):
        entry = self.entries.get(key)
        return entry and {"key": key, "revision": entry.revision, **(value_members(entry.value) if has_value else {})}

    def _heap(self, key, request):
        if request.is_write:
            self._begin_change()
            self.revision += 1
        found = self.entries.get(key)
        if request.headers.get("If-Match") not in (None, found and f'"{found.revision}"'):
            return Answer(412)
        if request.method == "DELETE":
            return _json({"deleted": bool(self.entries.pop(key, None))})
        if request.method != "PUT" and not found:
            return Answer(404)
        if not request.is_write:
            return Answer(200, {"etag": str(found.revision), "content-length": str(len(found.value))}, found.value)
        value = request.body.piece(0)
        self.bytes_written += len(request.body)
        self.entries[key] = KeyValue(key, value, self.revision)
        return _json({"revision": self.revision, "size": len(value), "digest": None})

    def _begin_change(self):
        self.before_change()
        if self.changes_left is not None:
            if self.changes_left == 0:
                raise Cut
            self.changes_left -= 1

    def _transaction(self, document):
        self._begin_change()
        assert all(len(part) <= 128 for part in document.values())
        succeeded = all(map(self._is_met, document["compare"]))
        operations = [pair for each in document["then" if succeeded else "else"] for pair in each.items()]
        assert len({operand["key"] for _, operand in operations}) == len(operations)
        self.revision += 1
        results = [{kind: self._apply(kind, operand)} for kind, operand in operations]
        return {"succeeded": succeeded, "revision": self.revision, "results": results}

    def _apply(self, kind, operand):
        key = operand["key"]
        if kind == "get":
            return self._document(key)
        old = self.entries.pop(key, None)
        if kind == "put" and key != LAYOUT_KEY:
            self.entries[key] = KeyValue(key, value_of(operand), self.revision)
            self.bytes_written += len(self.entries[key].value)
        return {"created": old is None, "deleted": old is not None}

    def _is_met(self, condition):
        found = self.entries.get(condition["key"])
        if "exists" in condition:
            return condition["exists"] == (found is not None)
        if "revision" in condition:
            return found is not None and found.revision == condition["revision"]
        return found is not None and found.value == value_of(condition)


class FullClient(Client):
    """A view of a MemoryClient that rejects writes with a put while `is_full()`. Other views can still write."""

    def __init__(self, memory, is_full=lambda: True):
        def send(call, lease=None):
            if not (b'{"put":' in (call.request.body or b"") and is_full()):
                return memory._call(call)
            response = Answer(
                507, body=b'{"error": "the state has reached --max-state-size", "code": "quota_exceeded"}'
            )
            if not call.accepts(response):
                raise refusal(call.request, response, False)
            return call.read(response)

        self._transport = SimpleNamespace(call=send, cluster=NOWHERE, pools=memory._transport.pools)


class DawdlingClient(AsyncClient):
    """A MemoryClient for tasks, whose calls overtake each other at random."""

    def __init__(self, memory, random):
        async def call(call, lease):
            for _ in range(random.choice([1, 1, 1, 2, 5, 40])):
                await asyncio.sleep(0)
            return memory._transport.call(call)

        self._transport = SimpleNamespace(call=call, cluster=NOWHERE)


def _json(document):
    return Answer(200, body=json.dumps(document).encode())
