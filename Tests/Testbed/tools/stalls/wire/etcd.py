"""etcd's requests, in protobuf and in the JSON of its gateway."""

import base64
from collections.abc import Callable, Sequence
from functools import cached_property
from typing import TypeAlias

Value: TypeAlias = "int | bytes | Message | Sequence[Message]"

ASCEND, DESCEND = 1, 2
SORT_TARGETS = KEY, VERSION, CREATE, MOD, VALUE = range(5)
COMPARE_TARGETS = {"version": 0, "create_revision": 1, "mod_revision": 2, "value": 3, "lease": 4}
NOT_EQUAL = 3


class Message:
    """Each encoding is computed once, so a list of many equal messages is cheap."""

    def __init__(self, fields: list[tuple[int, str, Value]]):
        self._fields = fields

    @cached_property
    def protobuf(self) -> bytes:
        return b"".join(_protobuf(number, value) for number, _, value in self._fields)

    @cached_property
    def json(self) -> bytes:
        return b"{%b}" % b",".join(b'"%b":%b' % (name.encode(), _json(value)) for _, name, value in self._fields)


def _varint(number: int) -> bytes:
    return b"%c" % number if number < 0x80 else b"%c%b" % (number & 0x7F | 0x80, _varint(number >> 7))


def _protobuf(number: int, value: Value) -> bytes:
    if isinstance(value, int):
        return _varint(number << 3) + _varint(value)
    if isinstance(value, Message):
        value = value.protobuf
    if isinstance(value, bytes):
        return _varint(number << 3 | 2) + _varint(len(value)) + value
    return b"".join(_protobuf(number, element) for element in value)


def _json(value: Value) -> bytes:
    if isinstance(value, int):
        return str(value).lower().encode()
    if isinstance(value, Message):
        return value.json
    if isinstance(value, bytes):
        return b'"%b"' % base64.b64encode(value)
    return b"[%b]" % b",".join(element.json for element in value)


def _type(names: str, **more: int) -> Callable[..., Message]:
    """The constructor of a message whose fields are numbered from 1 in the order of `names`."""
    numbers = {name: number for number, name in enumerate(names.split(), 1)} | more
    return lambda **values: Message([(numbers[name], name, value) for name, value in values.items()])


EMPTY = Message([])
Range = _type(
    "key range_end limit revision sort_order sort_target serializable keys_only count_only "
    "min_mod_revision max_mod_revision min_create_revision max_create_revision"
)
Put = _type("key value lease prev_kv ignore_value ignore_lease")
DeleteRange = _type("key range_end prev_kv")
Compare = _type("result target key version create_revision mod_revision value lease", range_end=64)
Operation = _type("request_range request_put request_delete_range request_txn")
Txn = _type("compare success failure")
Revision = _type("revision")
WatchCreate = _type("key range_end start_revision progress_notify filters prev_kv watch_id fragment")
WatchCancel = _type("watch_id")
WatchRequest = _type("create_request cancel_request progress_request")
LeaseGrant = _type("TTL ID")
Lease = _type("ID keys")
Campaign = _type("name lease value")
Unlock = _type("key")
Proclaim = _type("leader value")
Member = _type("ID")
MoveLeader = _type("targetID")
Login = _type("name password")


def under(prefix: bytes) -> dict[str, bytes]:
    """The fields that select all keys with a prefix."""
    return {"key": prefix, "range_end": prefix[:-1] + bytes([prefix[-1] + 1])}


def read(**fields: Value) -> Message:
    return Operation(request_range=Range(**fields))


def put(key: bytes, value: bytes = b"v", **fields: Value) -> Message:
    return Operation(request_put=Put(key=key, value=value, **fields))


def remove(**fields: Value) -> Message:
    return Operation(request_delete_range=DeleteRange(**fields))


def nested(**fields: Value) -> Message:
    return Operation(request_txn=Txn(**fields))


def tree(operations: list[Message], width: int = 40) -> list[Message]:
    """Nests operations so that no list is longer than `width`. The lists along a path may have 128 in total."""
    while len(operations) > width:
        operations = [nested(success=operations[at : at + width]) for at in range(0, len(operations), width)]
    return operations


def differs(target: str, operand: int | bytes, **keys: Value) -> Message:
    """A comparison that holds for all keys with another value, so that all are examined."""
    return Compare(result=NOT_EQUAL, target=COMPARE_TARGETS[target], **{target: operand}, **keys)


def watch(**fields: Value) -> Message:
    return WatchRequest(create_request=WatchCreate(**fields))


def number(message: bytes, *path: int) -> int:
    """An integer in a response, by the numbers of the fields that lead to it; 0 if it is absent."""
    for field in path[:-1]:
        message = part(message, field)
    value = _find(message, path[-1])
    return value if isinstance(value, int) else 0


def part(message: bytes, field: int) -> bytes:
    value = _find(message, field)
    return value if isinstance(value, bytes) else b""


def revision(response: bytes) -> int:
    return number(response, 1, 3)


def _find(message: bytes, field: int) -> int | bytes | None:
    """The message may be truncated."""
    place = 0
    while place < len(message):
        tag, place = _read_varint(message, place)
        value, place = _read_varint(message, place)
        is_delimited = tag & 7 == 2
        if tag >> 3 == field:
            return message[place : place + value] if is_delimited else value
        place += value if is_delimited else 0
    return None


def _read_varint(data: bytes, start: int) -> tuple[int, int]:
    value = 0
    for place in range(start, len(data)):
        value |= (data[place] & 0x7F) << 7 * (place - start)
        if data[place] < 0x80:
            return value, place + 1
    return value, len(data)
