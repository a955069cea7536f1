"""The session logs of a MemoryClient."""

import json
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from urllib.parse import unquote

from raftd._http.messages import Answer

SESSIONS = "/v1/sessions"
"""Logs are among the entries, under their decoded paths."""


@dataclass(frozen=True)
class Log:
    revision: int
    epoch: int
    rows: tuple[dict[str, object], ...] = ()
    state: dict[str, object] = field(default_factory=dict)
    ttl: float | None = None

    @property
    def value(self):
        return json.dumps(self.rows).encode()

    @property
    def head(self):
        now = datetime.now(UTC).isoformat()
        position = {"revision": self.revision, "epoch": self.epoch, "first_index": 0, "next_index": len(self.rows)}
        return position | {"state": self.state, "changed_at": now, "forked_from": None, "created": False}


def respond(client, request, path, query):
    name, _, part = path.removeprefix(SESSIONS + "/").partition("/")
    key = f"{SESSIONS}/{unquote(name)}"
    log = client.entries.get(key)
    if path == SESSIONS:
        prefix = f"{SESSIONS}/{query.get('prefix', '')}"
        logs = {key: each for key, each in sorted(client.entries.items()) if key.startswith(prefix)}
        listed = [each.head | {"name": key.removeprefix(SESSIONS + "/")} for key, each in logs.items()]
        return _json({"sessions": listed, "next": None})
    if part == "entries":
        return _json(_page(log, client._page_size, **query) if log else {"revision": None})
    if not request.is_write:
        return _json(log.head) if log else Answer(404)
    if request.method == "DELETE" and part == "stage":
        return _json({"deleted": bool(client.stages.pop(query["id"], None))})
    client._begin_change()
    log = client.entries.get(key)
    client.revision += 1
    client.bytes_written += len(request.body)
    if part == "stage":
        batch = json.loads(request.body)
        client.stages.setdefault(batch["id"], []).extend(batch["append"])
        return _json({})
    allowed = (None, "*", f'"{log.revision}"') if log else (None,)
    if request.headers.get("If-Match") not in allowed or (log and "If-None-Match" in request.headers):
        return _json({"error": "", "code": "revision_mismatch", "revision": log and log.revision}, 412)
    if request.method == "DELETE":
        return _json({"deleted": bool(client.entries.pop(key, None))})
    client.entries[key] = _written(client, log or Log(0, client.revision), json.loads(request.body))
    return _json(client.entries[key].head)


def _page(log, page_size, limit, order=None, start_after=-1, **_):
    indexes = range(len(log.rows))[::-1] if order else range(int(start_after) + 1, len(log.rows))
    page = indexes[: min(int(limit), page_size)]
    entries = [{"index": index, **log.rows[index]} for index in page]
    return log.head | {"entries": entries, "next": page[-1] if page != indexes else None}


def _written(client, log, write):
    assert len(write.get("append", ())) <= 1000 and len(write.get("keys", ())) <= 128
    staged = client.stages.pop(write["staged"]["id"]) if "staged" in write else ()
    for operation in write.get("keys", ()):
        client._apply(*operation.popitem())
    state = log.state | write.get("set", {})
    return replace(
        log,
        revision=client.revision,
        epoch=client.revision if "truncate" in write else log.epoch,
        rows=(*log.rows[: write.get("truncate")], *staged, *write.get("append", ())),
        state={name: value for name, value in state.items() if name not in write.get("unset", ())},
        ttl=write.get("ttl", log.ttl),
    )


def _json(document, status=200):
    return Answer(status, body=json.dumps(document).encode())
