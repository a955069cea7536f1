"""Reads many keys with their values, where decoding them takes as long as the node needs to send them."""

import json
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cache
from typing import Any

from pydantic_core import SchemaValidator
from pydantic_core import core_schema as schema

from ... import Get, KeyValue, WrongAddress
from ..._core.failover import RETRIED
from ..._core.steps import Steps, answer_to
from ..._http.messages import Answer, Call, Request, key_of, query
from ..._kv import keys as kv
from ..._kv.transactions import transaction
from .._common.steps import LARGEST_PAGE, read

MAX_SINGLE_READS = 4
MAX_SUPERSEDED_BYTES = 2 * 1024 * 1024
"""If the changes have more bytes of values that later ones replace, it is cheaper to list the keys."""
PAGE_BYTES = 4 * 1024 * 1024
"""A node's limit."""
SPARE_PAGES = 2
"""A page of changes examines a fixed number of the whole cluster's writes, so it can be empty. The read is abandoned
once it has taken this many pages more than listing the keys and downloading the changed values would."""


@dataclass
class Changes:
    entries: dict[str, KeyValue | None]
    """The latest of each key. None is a deletion."""
    cursor: str | None
    """None if the node or a proxy has rejected the read, or if it was abandoned."""
    code: str = ""
    """Of a node's rejection."""
    processes: frozenset[str] = frozenset()
    """Of the nodes that have responded. A node has a new one after each start."""
    revision: int = 0
    """Of the store, at the last page."""


def read_changes(prefix: str, cursor: str | None = None, known: Collection[str] = ()) -> Steps[Changes]:
    """The writes after the cursor, including all that were acknowledged before the call. Without one, only a cursor.
    `known` has the keys at the cursor."""
    entries: dict[str, KeyValue | None] = {}
    processes: set[str] = set()
    key_count = len(known)
    pages = current_bytes = superseded_bytes = 0

    def is_rejection(response: Answer) -> bool:
        return response.status >= 300 and not (response.status in RETRIED and response.error["code"])

    def read_page(response: Answer) -> tuple[Changes, bool]:
        nonlocal key_count, current_bytes, superseded_bytes
        if response.status >= 300:
            return Changes({}, None, response.error["code"]), False
        document = _document(response)
        for each in document["changes"]:
            key = key_of(each)
            old = entries.get(key)
            key_count -= bool(old) if key in entries else key in known
            new = entries[key] = None if each.get("deleted") else _entry(key, each)
            key_count += bool(new)
            superseded_bytes += _size(old)
            current_bytes += _size(new) - _size(old)
        processes.add(document["process"])
        return Changes(entries, document["cursor"], "", frozenset(processes), document["revision"]), document["more"]

    # A proxy may also serve a page of its own for unknown paths.
    with suppress(WrongAddress):
        while superseded_bytes <= MAX_SUPERSEDED_BYTES and (
            pages < SPARE_PAGES + key_count // LARGEST_PAGE + current_bytes // PAGE_BYTES
        ):
            path = "/v1/changes" + query(prefix=prefix, limit=LARGEST_PAGE, cursor=cursor)
            request = Request(f"read the changes of {prefix}*", "GET", path)
            changes, has_more = yield from answer_to(Call(request, read_page, accepts=is_rejection, has_fallback=True))
            if not has_more:
                return changes
            cursor = changes.cursor
            pages += 1
    return Changes({}, None)


def scan_pages(prefix: str, limit: int, take: Callable[[Answer], None]) -> Steps[None]:
    """Passes each response to `take` while the node prepares the next one."""
    received: list[Answer] = []

    def take_received() -> None:
        if received:
            take(received.pop())

    cursor = None
    while True:
        request = replace(kv.page(prefix, limit, cursor).request, meanwhile=take_received)
        response, cursor = yield from answer_to(Call(request, lambda each: (each, _cursor_of(each))))
        take_received()
        if cursor is None:
            return take(response)
        received.append(response)


def entries_of(page: Answer) -> list[KeyValue]:
    return [_entry(key_of(each), each) for each in _document(page)["entries"]]


def read_entries(keys: Sequence[str], max_single_reads: int = MAX_SINGLE_READS) -> Steps[list[KeyValue | None]]:
    """Up to LARGEST_TRANSACTION keys. A transaction saves round trips, but needs disk space and returns only 4 MiB."""

    def read_results(response: Answer) -> list[KeyValue | None] | str:
        """The entries, or the code of a rejection."""
        if response.status >= 400:
            return str(response.error["code"])
        document = _document(response)
        return [each["get"] and _entry(key, each["get"]) for key, each in zip(keys, document["results"], strict=True)]

    if len(keys) > max_single_reads:
        request = transaction([], [*map(Get, keys)], []).request
        # With an idempotency key, every node would keep the response.
        call = Call(request, read_results, accepts=lambda response: response.status >= 400, needs_key=False)
        if isinstance(result := (yield from answer_to(call)), list):
            return result
        if result == "txn_too_large":
            middle = len(keys) // 2
            return (yield from read_entries(keys[:middle])) + (yield from read_entries(keys[middle:]))
    return (yield from read_singly(keys))


def read_singly(keys: Sequence[str]) -> Steps[list[KeyValue | None]]:
    entries = []
    for key in keys:
        entries.append((yield from read(key)))
    return entries


def _entry(key: str, members: dict[str, Any]) -> KeyValue:
    value = members["value"].encode() if "value" in members else members["value_base64"]
    return KeyValue(key, value, members["revision"])


def _size(entry: KeyValue | None) -> int:
    return len(entry.value) if entry else 0


def _document(response: Answer) -> Any:
    return _decoder().validate_json(response.body)


def _cursor_of(response: Answer) -> str | None:
    """Parses only the end of the body. In a string, these quotes would be escaped."""
    cursor: str | None = json.loads(b"{" + response.body[response.body.rindex(b'"next":') :])["next"]
    return cursor


@cache
def _decoder() -> SchemaValidator:
    """Pydantic decodes JSON and Base64 four times as fast as the standard library."""

    def having(**members: Any) -> Any:
        fields = {name: schema.typed_dict_field(each, required=False) for name, each in members.items()}
        return schema.typed_dict_schema(fields, extra_behavior="allow", config={"val_json_bytes": "base64"})

    entry = having(value_base64=schema.bytes_schema())
    results = schema.list_schema(having(get=schema.nullable_schema(entry)))
    entries = schema.list_schema(entry)
    return SchemaValidator(having(entries=entries, changes=entries, results=results))
