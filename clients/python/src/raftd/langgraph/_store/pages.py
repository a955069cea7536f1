"""Reads many keys with their values, where decoding them takes as long as the node needs to send them."""

import json
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import cache
from typing import Any

from ... import KeyValue
from ... import _keys as kv
from ..._messages import Answer, Call, key_of, value_of
from .._steps import Steps, answer_to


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


def entries_of(response: Answer) -> list[KeyValue]:
    if decode := _decoder():
        entries = decode(response.body)["entries"]
        return [
            KeyValue(key_of(each), each.get("value_base64") or value_of(each), each["revision"]) for each in entries
        ]
    return [KeyValue(key_of(each), value_of(each), each["revision"]) for each in response.json()["entries"]]


def _cursor_of(response: Answer) -> str | None:
    """Parses only the end of the body. In a string, these quotes would be escaped."""
    cursor: str | None = json.loads(b"{" + response.body[response.body.rindex(b'"next":') :])["next"]
    return cursor


@cache
def _decoder() -> Callable[[bytes], Any] | None:
    """Pydantic, which LangChain installs, decodes JSON and Base64 four times as fast as the standard library."""
    with suppress(ImportError, ValueError):
        from pydantic_core import SchemaValidator
        from pydantic_core import core_schema as schema

        def having(name: str, member: Any) -> Any:
            fields = {name: schema.typed_dict_field(member, required=False)}
            return schema.typed_dict_schema(fields, extra_behavior="allow", config={"val_json_bytes": "base64"})

        entries = schema.list_schema(having("value_base64", schema.bytes_schema()))
        decode = SchemaValidator(having("entries", entries)).validate_json
        # Old versions ignore the setting, or accept only the URL-safe alphabet.
        if decode(b'{"entries":[{"value_base64":"+/8="}]}') == {"entries": [{"value_base64": b"\xfb\xff"}]}:
            return decode
    return None
