"""The contents of heaps: `/v1/heaps/HEAP`."""

from base64 import b64decode, b64encode
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from hashlib import sha256
from typing import Any

from .._base.errors import Conflict, RaftdError
from .._base.sources import Source
from .._http.encodings import encoding_of
from .._http.lanes import Lane
from .._http.messages import Answer, Call, Page, Request, json_request, paged, query, segment, thing
from .._kv.keys import if_match, if_revision

RANGE_SIZE = 8 * 1024 * 1024
"""The bytes that one request of a download asks for."""
SMALL_UPLOAD_SIZE = 64 * 1024
"""An upload of up to this many bytes does not queue behind long uploads."""
LONGEST_STORING_SECONDS = 30
"""A node waits so long for the other members. An upload allows it a second for each whole MiB, up to this."""


@dataclass(frozen=True)
class Contents:
    """The contents that a write stored in a heap."""

    revision: int
    size: int
    digest: str | None
    """SHA-256 in hex. None for a heap that was composed of several parts."""


@dataclass(frozen=True)
class HeapInfo(Contents):
    """A heap that has contents."""

    heap: str
    content_type: str | None


@dataclass(frozen=True)
class ListedHeap(HeapInfo):
    """A heap that has contents, with its tags."""

    tags: dict[str, str]


class SizeHidden(RaftdError):
    """A proxy has changed the response to HEAD, so that it does not show the size of the heap."""


def write(heap: str, source: Source, content_type: str | None, expected_revision: int | None) -> Call[Contents]:
    def read(answer: Answer) -> Contents:
        stored = _contents(answer)
        if stored.digest not in (None, source.digest.hex()):
            raise RaftdError(
                f"write heap {heap}: the stored bytes differ from those sent. Make the proxy pass the body and "
                "Repr-Digest unchanged, then write it again.",
                outcome_unknown=True,
            )
        return stored

    headers = {"Repr-Digest": f"sha-256=:{b64encode(source.digest).decode()}:", **if_revision(expected_revision)}
    if content_type is not None:
        headers["Content-Type"] = content_type if isinstance(content_type, str) else content_type.decode("latin-1")
    lane = upload_lane(len(source))
    request = Request(f"write heap {heap}", "PUT", _path(heap), headers, source, is_transfer=True, lane=lane)
    return Call(request, read, wait=min(len(source) >> 20, LONGEST_STORING_SECONDS))


def upload_lane(size: int) -> Lane:
    return Lane.SMALL_UPLOAD if size <= SMALL_UPLOAD_SIZE else Lane.UPLOAD


def compose(heap: str, parts: Sequence[str], expected_revision: int | None) -> Call[Contents]:
    request = json_request(f"compose heap {heap}", "POST", _path(heap) + "/compose", {"parts": list(parts)})
    return Call(replace(request, headers={**request.headers, **if_revision(expected_revision)}), _contents)


def delete(heap: str, expected_revision: int | None) -> Call[bool]:
    request = Request(f"delete heap {heap}", "DELETE", _path(heap), if_match(expected_revision))
    return Call(request, lambda answer: bool(answer.json()["deleted"]))


def info(heap: str) -> Call[HeapInfo | None]:
    def read(answer: Answer) -> HeapInfo | None:
        if answer.status == 404:
            return None
        revision = answer.revision
        size = int(answer.headers.get("content-length", "-1").partition(",")[0])
        digest = _digest(answer)
        if size < 0 or encoding_of(answer.headers) or (size == 0 and digest not in (None, sha256().hexdigest())):
            raise SizeHidden(f"read heap {heap}: a proxy hides its size. Make it honor Accept-Encoding: identity.")
        return HeapInfo(revision, size, digest, heap, answer.headers.get("content-type"))

    request = Request(f"read heap {heap}", "HEAD", _path(heap), reads=thing("heap", heap))
    return Call(request, read, accepts=lambda answer: answer.status == 404)


def listed_info(heap: str) -> Call[HeapInfo | None]:
    """The same as `info`, from the list of heaps, which has the size in its body."""
    listing = page(heap)

    def read(answer: Answer) -> HeapInfo | None:
        found = next((each for each in listing.read(answer).items if each.heap == heap), None)
        return found and HeapInfo(found.revision, found.size, found.digest, heap, found.content_type)

    return Call(listing.request, read)


def page(prefix: str, start_after: str | None = None) -> Call[Page[ListedHeap]]:
    def heap_of(each: dict[str, Any]) -> ListedHeap:
        return ListedHeap(each["revision"], each["size"], each["digest"], each["heap"], each["type"], each["tags"])

    path = "/v1/heaps" + query(contents="true", prefix=prefix, start_after=start_after)
    request = Request(f"list heaps {prefix}*", "GET", path)
    return paged(request, "results", heap_of, partial(page, prefix))


class Download:
    """Reads one revision of a heap range by range, so any node can serve the next one."""

    def __init__(self, heap: str, start: int = 0, stop: int | None = None):
        if start < 0 or (stop is not None and stop < start):
            raise ValueError(f"start is {start} and stop is {stop}: they must satisfy 0 <= start <= stop")
        self._heap = heap
        self._offset = start
        self._stop = None if stop is None else int(stop)
        self._revision: int | None = None
        self._hashed = sha256() if start == 0 else None

    def call(self) -> Call[Page[bytes]]:
        """Asks for the next range. HTTP has no empty one."""
        length = RANGE_SIZE if self._stop is None else max(1, min(RANGE_SIZE, self._stop - self._offset))
        headers = {"Range": f"bytes={self._offset}-{self._offset + length - 1}", **if_match(self._revision)}
        request = Request(
            f"read heap {self._heap}",
            "GET",
            _path(self._heap),
            headers,
            is_transfer=True,
            lane=Lane.DOWNLOAD,
            reads=thing("heap", self._heap),
        )
        return Call(request, self._read, accepts=lambda answer: answer.status in (412, 416))

    def _read(self, answer: Answer) -> Page[bytes]:
        if answer.status == 412:
            raise Conflict(f"read heap {self._heap}: it was replaced or deleted during the read. Read it again.")
        self._revision = answer.revision
        if answer.status == 416 or self._offset == self._stop:
            return Page([], None)
        if answer.status == 206:
            piece, size = answer.body, int(answer.headers["content-range"].rpartition("/")[2])
        else:
            # HTTP lets a proxy ignore the range.
            piece, size = answer.body[self._offset : self._stop], len(answer.body)
        self._offset += len(piece)
        if self._hashed is not None:
            self._hashed.update(piece)
            if self._offset == size and _digest(answer) not in (None, self._hashed.hexdigest()):
                raise RaftdError(f"read heap {self._heap}: the received bytes do not match its digest. Read it again.")
        return Page([piece], None if self._offset >= size or self._offset == self._stop else self.call())


def _path(heap: str) -> str:
    return f"/v1/heaps/{segment(heap)}"


def _contents(answer: Answer) -> Contents:
    document = answer.json()
    return Contents(document["revision"], document["size"], document["digest"])


def _digest(answer: Answer) -> str | None:
    field = answer.headers.get("repr-digest")
    return None if field is None else b64decode(field.split(":")[1]).hex()
