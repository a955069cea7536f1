"""The bytes under the keys of a thread: a line of JSON, then what the serializer has made.

The line is never encrypted, so that a thread can be copied and deleted without its serializer.
"""

import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from ... import KeyValue, RaftdError
from .._common import keys
from .._common.keys import Address

MARK = "needs_raftd_0.4"
"""A member of heads and summaries. Release 0.3 fails at a member that it does not know, and names it."""


@dataclass(frozen=True)
class Record:
    """A state, the writes of a task, or a whole checkpoint of release 0.3."""

    format: str
    """What the serializer calls the format of the content."""
    content: bytes = b""
    """Empty if it is stored in parts."""
    upload: str | None = None
    """The name of its parts."""
    part_count: int | None = 0
    """None if it is stored as a heap."""

    def keys(self, address: Address) -> list[str]:
        return [] if self.upload is None else keys.part_keys(address, self.upload, self.part_count)

    @classmethod
    def read(cls, value: bytes) -> "Record":
        line, content = _split(value)
        return cls(line["format"], content, line.get("upload"), line.get("part_count", 0))


class SharedValue(NamedTuple):
    """Where one version of a channel's value is stored."""

    version: str | int | float | None
    format: str
    name: str
    part_count: int | None
    """None if it is stored as a heap."""

    def keys(self, thread: str) -> list[str]:
        return keys.value_keys(thread, self.name, self.part_count)


@dataclass(frozen=True)
class Summary:
    """What it takes to order, filter and delete a checkpoint."""

    address: Address
    run: str | None
    values: Mapping[str, SharedValue] = field(default_factory=dict)
    """By channel. They exist as long as the summary does."""
    metadata: tuple[str, bytes] | None = None
    """As the serializer has made them. None if they are in the state."""
    revision: int = 0
    is_whole: bool = False
    """True for a checkpoint of release 0.3."""

    @classmethod
    def read(cls, entry: KeyValue) -> "Summary":
        address = Address.of_key(entry.key)
        line, content = _split(entry.value)
        if MARK not in line:
            return cls(address, line["run"], revision=entry.revision, is_whole=True)
        values = {channel: SharedValue(*value) for channel, value in line["values"].items()}
        metadata = None if line["format"] is None else (line["format"], content)
        return cls(address, line["run"], values, metadata, entry.revision)

    @property
    def order(self) -> tuple[int, str]:
        """Greater for a newer checkpoint. Release 0.3 went by ids, and wrote copies backwards."""
        return 0 if self.is_whole else self.revision, self.address.checkpoint

    @property
    def run_keys(self) -> list[str]:
        return [] if self.run is None else [keys.run_key(self.run, self.address)]

    @property
    def value_keys(self) -> list[str]:
        return [key for value in self.values.values() for key in value.keys(self.address.thread)]


@dataclass(frozen=True)
class Head:
    """Names the newest checkpoint of a namespace."""

    address: Address
    """That of the checkpoint. Its id is empty while the last checkpoints are deleted."""
    revision: int = 0

    @classmethod
    def read(cls, entry: KeyValue) -> "Head":
        return cls(Address.of_key(entry.key).at(_split(entry.value)[1].decode()), entry.revision)

    def __bytes__(self) -> bytes:
        return json.dumps({MARK: 1}, separators=(",", ":")).encode() + b"\n" + self.address.checkpoint.encode()


def head_or_summary(entry: KeyValue) -> Head | Summary:
    return Head.read(entry) if Address.of_key(entry.key).checkpoint == keys.HEAD else Summary.read(entry)


def _split(value: bytes) -> tuple[dict[str, Any], bytes]:
    text, content = value.split(b"\n", 1)
    line = json.loads(text)
    if line.get(MARK, 1) != 1:
        raise RaftdError("a newer client has written this thread: upgrade the Python package raftd")
    return line, content
