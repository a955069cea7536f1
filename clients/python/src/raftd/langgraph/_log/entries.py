"""The entries of a thread's log. Each is a JSON object with a `kind`, a Base64 `body`, and `at`: its position in its
segment. None contains an index, a revision or the thread id, so a log stays valid when it is forked or imported.

    directory    begins a segment. `segments` has the number of entries and of body bytes for each earlier one, and the
                 body has their hashes of checkpoint ids and namespaces
    checkpoint   `ns`, `id`, `parent`, `run`; the number of the blob with its `state`, and of each large channel value
    writes       `ns`, `id`, `task`; `state` is the blob with the writes of that task
    blobs        what a deleted record leaves if it is encrypted and later ones refer to it
    part         the next piece of the body of the entry that follows

A blob is a serialized value. `blobs` lists number, format, size, ranges, cipher and length in the body for each. Its
bytes are the CRC-32 of the value and then the literal bytes of its delta, encrypted if it has a cipher. Ranges refer to
earlier blobs of the same segment. `time` is the writer's clock in microseconds.

Each entry but a part has a `check`: the CRC-32 of its other members without `at`, `body` and the versions of channels,
as compact JSON with sorted keys. That of a directory also covers its body.
"""

import time
from binascii import a2b_base64, b2a_base64
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from json import JSONEncoder
from math import inf
from typing import Any, NamedTuple
from zlib import crc32

from ... import RaftdError
from .deltas import Range
from .sizes import json_size

LAYOUT = 1
CHECKPOINT = "checkpoint"
WRITES = "writes"
BLOBS = "blobs"
DIRECTORY = "directory"
PART = "part"
FRAMING = 64
"""The most bytes that `at`, `check` and an empty `body` add to an entry, and that a part has beside its body."""

_canonical = JSONEncoder(sort_keys=True, separators=(",", ":"), check_circular=False).encode

Entry = dict[str, Any]
Version = str | int | float | None


class Blob(NamedTuple):
    number: int
    """Unique in its segment, and greater than those of its sources."""
    format: str
    size: int
    ranges: Sequence[Range]
    """Empty if the literal bytes are the whole value."""
    cipher: str | None
    data: bytes


@dataclass(slots=True, eq=False)
class Record:
    """A checkpoint, the writes of a task, or remaining blobs. It is never modified."""

    kind: str
    time: int
    namespace: str = ""
    id: str = ""
    parent: str | None = None
    run: str | None = None
    task: str | None = None
    state: int = 0
    metadata: int | None = None
    """The blob with the metadata of a migrated checkpoint. None if they are in the state."""
    has_numbers: bool | None = None
    """True for a migrated checkpoint of release 0.3, whose versions are numbers."""
    values: Mapping[str, Sequence[Any]] = field(default_factory=dict)
    """The blob and the version of each large channel."""
    blobs: Sequence[Blob] = ()

    @property
    def place(self) -> tuple[str, str]:
        return self.namespace, self.id

    @property
    def references(self) -> set[int]:
        return {self.state, self.metadata or self.state, *(number for number, _ in self.values.values())}


class Extent(NamedTuple):
    """What a directory says about an earlier segment."""

    length: int
    """In entries."""
    hashes: bytes


Directory = tuple[Extent, ...]


def now() -> int:
    """The `time` of a record."""
    return time.time_ns() // 1000


def checksum(content: bytes) -> bytes:
    return crc32(content).to_bytes(4)


def id_hash(id: str) -> bytes:
    return checksum(id.encode(errors="surrogatepass"))


def namespace_hash(namespace: str) -> bytes:
    return id_hash("/" + namespace)


def encode_record(record: Record, at: int, part_size: int, limit: float = inf) -> list[Entry]:
    """No body exceeds `part_size` bytes. No entry exceeds `limit`, provided that `head_size` does not."""
    return _in_parts(_head(record), b"".join(blob.data for blob in record.blobs), at, part_size, limit)


def head_size(record: Record) -> int:
    """The bytes of what cannot be split into parts."""
    return json_size(_head(record)) + FRAMING


def _head(record: Record) -> Entry:
    head = {
        "kind": record.kind,
        "time": record.time,
        "ns": record.namespace or None,
        "id": record.id,
        "parent": record.parent,
        "run": record.run,
        "task": record.task,
        "state": record.state,
        "metadata": record.metadata,
        "numbers": record.has_numbers,
        "values": record.values or None,
        "blobs": [[*blob[:-1], len(blob.data)] for blob in record.blobs],
    }
    return {name: value for name, value in head.items() if value is not None}


def encode_directory(directory: Directory, part_size: int, limit: float) -> list[Entry]:
    head = {"kind": DIRECTORY, "layout": LAYOUT, "segments": [[each.length, len(each.hashes)] for each in directory]}
    return _in_parts(head, b"".join(each.hashes for each in directory), 0, part_size, limit)


def body_of(entries: Sequence[Entry]) -> bytes:
    return b"".join([a2b_base64(it["body"]) for it in entries]) if len(entries) > 1 else a2b_base64(entries[0]["body"])


def decode(entries: Sequence[Entry]) -> Record | Directory:
    """An entry after its parts. Raises LookupError, TypeError or ValueError if it is malformed."""
    entry = entries[-1]
    body = body_of(entries)
    offset = 0
    if entry["kind"] == DIRECTORY and entry["layout"] != LAYOUT:
        raise RaftdError("a newer client has written this thread: upgrade the Python package raftd")
    if entry["check"] != _check(entry, body):
        raise ValueError("it does not match its checksum")
    if entry["kind"] == DIRECTORY:
        return tuple([Extent(length, body[offset : (offset := offset + size)]) for length, size in entry["segments"]])
    blobs = [
        Blob(number, format, size, ranges, cipher, body[offset : (offset := offset + length)])
        for number, format, size, ranges, cipher, length in entry["blobs"]
    ]
    get = entry.get
    return Record(
        entry["kind"],
        entry["time"],
        get("ns", ""),
        entry["id"],
        get("parent"),
        get("run"),
        get("task"),
        entry["state"],
        get("metadata"),
        get("numbers"),
        get("values", {}),
        blobs,
    )


def _check(entry: Entry, body: bytes) -> int:
    """A version may be a float, which a program that copies the log may write differently."""
    members = entry.copy()
    for name in ("at", "body", "check"):
        members.pop(name, None)
    if "values" in members:
        members["values"] = {channel: number for channel, (number, _) in dict(members["values"]).items()}
    return crc32(_canonical(members).encode(), crc32(body) if entry["kind"] == DIRECTORY else 0)


def _in_parts(head: Entry, body: bytes, at: int, part_size: int, limit: float) -> list[Entry]:
    size = max(1, int(min(part_size, limit - FRAMING)) * 3 // 4)
    starts = range(0, len(body) or 1, size)
    pieces = [b2a_base64(body[start : start + size], newline=False).decode() for start in starts]
    if limit < inf and json_size(head) + FRAMING + len(pieces[-1]) > limit:
        pieces.append("")
    heads = [*[{"kind": PART}] * (len(pieces) - 1), {**head, "check": _check(head, body)}]
    return [{**heads[index], "at": at + index, "body": piece} for index, piece in enumerate(pieces)]
