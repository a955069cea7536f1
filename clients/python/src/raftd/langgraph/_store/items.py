"""How an item is stored: under `langgraph/store/{label}/…/!{key}`, with labels and key percent-encoded.

The value is a line of JSON with the fields of Header, then the vectors, then what the serializer has made. If that
exceeds the value limit, the item is a file, whose heap has the rest of the value.
"""

import json
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from functools import lru_cache
from typing import Any, NamedTuple
from urllib.parse import quote, unquote

from langgraph.checkpoint.serde.base import SerializerProtocol

from ... import KeyValue
from ..._adapters.files import FILE_MEMBER, File, Files
from .._common.keys import LONGEST_KEY

ROOT = "langgraph/store/"
FILES = Files(ROOT, "langgraph/uploads/")
NAME_MARK = "!"
END = "\x7f"
"""Sorts after every character of a key."""
Namespace = tuple[str, ...]

TTL_MARGIN = 0.05
"""A renewal rewrites the item. It adds this part of the TTL, during which further reads need not write."""
SMALL_ITEM_BYTES = 1024
"""A larger item is put with that margin, so that its first reads do not write either."""


def namespace_prefix(namespace: Namespace) -> str:
    return ROOT + "".join(_encoded(label) + "/" for label in namespace)


def item_key(namespace: Namespace, name: str) -> str:
    """Raises ValueError if it is too long."""
    key = f"{namespace_prefix(namespace)}{NAME_MARK}{_encoded(name)}"
    if len(key) > LONGEST_KEY:
        raise ValueError(
            f"the key {key[:100]}… has {len(key)} bytes and raftd allows {LONGEST_KEY}: "
            "choose a shorter namespace or key"
        )
    return key


def place_of(key: str) -> tuple[Namespace, str]:
    """The namespace and the name in the key of an item."""
    folder, _, name = key.rpartition("/")
    return _namespace_of(folder), _decoded(name)[1:]


@lru_cache(maxsize=1024)
def _namespace_of(folder: str) -> Namespace:
    return tuple(map(_decoded, folder.split("/")[ROOT.count("/") :]))


def _encoded(text: str) -> str:
    return quote(text, safe="", errors="surrogatepass")


def _decoded(segment: str) -> str:
    """The first step is a shortcut for paths, which rarely have another escape."""
    segment = segment.replace("%2F", "/")
    return unquote(segment, errors="surrogatepass") if "%" in segment else segment


@dataclass
class Header:
    """What is known of an item without its serializer. Times are seconds since 1970, by the writer's clock."""

    format: str
    created: float
    updated: float
    first_revision: int
    """The write that created the item. That write itself stores 0."""
    position: int
    """Among the items of that write."""
    ttl: float | None
    """In seconds."""
    expiry: float | None
    vector_sizes: tuple[int, ...]
    """In bytes."""

    def has_expired(self, now: float) -> bool:
        return self.expiry is not None and self.expiry <= now


class Listed(NamedTuple):
    """An item without its body. These sort in the order of a search without a query."""

    rank: tuple[float, int, int]
    """Smaller for a more recent update. Ties have a fixed order, so that pages do not overlap: the items of one
    batch as they were given, else the newest first. A TTL refresh changes the revision, but not the rank."""
    key: str
    revision: int
    header: Header


@dataclass(slots=True)
class StoredItem:
    """An item with its key in raftd. It and its header are never modified, but frozen ones are slow to create."""

    key: str
    header: Header
    body: bytes
    """The vectors and the serialized value. Of a file, only the vectors or nothing."""
    revision: int = 0
    file: File | None = None
    is_stripped: bool = False
    """True if the vectors were removed from the body, to cache it."""

    @classmethod
    def read(cls, entry: KeyValue) -> "StoredItem":
        text, rest = entry.value.split(b"\n", 1)
        line = json.loads(text.decode())
        file = File.of(entry) if line.pop(FILE_MEMBER, None) else None
        line["first_revision"] = line["first_revision"] or entry.revision
        line["vector_sizes"] = tuple(line["vector_sizes"])
        return cls(entry.key, Header(**line), rest, entry.revision, file)

    def __bytes__(self) -> bytes:
        assert not self.is_stripped, f"{self.key} would lose its vectors"
        members = vars(self.header)
        line = self.file.record(members) if self.file else json.dumps(members, separators=(",", ":")).encode()
        return b"".join([line, b"\n", self.body])

    @property
    def vectors_size(self) -> int:
        return sum(self.header.vector_sizes)

    @property
    def vectors(self) -> bytes | None:
        """None unless the body has them."""
        size = self.vectors_size
        return None if self.is_stripped or len(self.body) < size else self.body[:size]

    @property
    def listed(self) -> Listed:
        header = self.header
        return Listed((-header.updated, header.position, -header.first_revision), self.key, self.revision, header)

    def stripped(self) -> "StoredItem":
        if not 0 < (size := self.vectors_size) <= len(self.body):
            return self
        return StoredItem(self.key, self.header, self.body[size:], self.revision, self.file, is_stripped=True)

    def renewed(self, now: float, margin: float) -> "StoredItem | None":
        """The item with its TTL and that part of it ahead. None if it still has its whole TTL."""
        ttl, expiry = self.header.ttl, self.header.expiry
        if ttl is None or expiry is None or now + ttl <= expiry:
            return None
        return replace(self, header=replace(self.header, expiry=now + ttl * (1 + margin)))

    def succeeding(self, old: "StoredItem") -> "StoredItem":
        """The item as an update of another: it keeps the time and the order of that one's creation."""
        first = old.header
        header = replace(
            self.header, created=first.created, first_revision=first.first_revision, position=first.position
        )
        return replace(self, header=header)

    def value(self, serde: SerializerProtocol) -> Any:
        assert self.file is None, f"the heap of {self.key} was not loaded"
        return serde.loads_typed((self.header.format, self.body[0 if self.is_stripped else self.vectors_size :]))

    def fields(self, serde: SerializerProtocol) -> dict[str, Any]:
        """The arguments of LangGraph's Item."""
        namespace, name = place_of(self.key)
        return {
            "namespace": namespace,
            "key": name,
            "value": self.value(serde),
            "created_at": datetime.fromtimestamp(self.header.created, UTC),
            "updated_at": datetime.fromtimestamp(self.header.updated, UTC),
        }
