"""A segment that is decoded on demand. A read of its newest checkpoint needs only a few of its records."""

from collections.abc import Sequence
from contextlib import suppress

from .codec import Codec
from .deltas import Range
from .entries import CHECKPOINT, PART, Blob, Entry, Record, body_of, decode
from .segments import RECORD_OVERHEAD, Segment


class Fetched:
    def __init__(self, thread: str, start: int, entries: Sequence[Entry]):
        self.thread = thread
        self.end = start + len(entries)
        self.footprint = 3 * sum(len(str(it.get("body"))) + RECORD_OVERHEAD for it in entries if isinstance(it, dict))
        """An estimate of its bytes in memory."""
        self._start = start
        self._content: Sequence[Entry] | Segment = entries
        self._known: dict[str, tuple[int, bytes]] = {}

    def decoded(self) -> Segment:
        """Raises RaftdError if any entry is damaged."""
        if not isinstance(content := self._content, Segment):
            content = self._content = Segment(self.thread, self._start).extended(content)
            content.known.update(self._known)
        return content

    def excerpt(self, namespace: str, codec: Codec) -> Segment:
        """Has at least the namespace's newest checkpoint, with its writes. Nothing may be appended to it."""
        if not isinstance(content := self._content, Segment):
            # Unchecked entries can fail in any way, even in the cipher. The whole segment then gives the right error.
            with suppress(Exception):
                return self._select(content, namespace, codec)
        return self.decoded()

    def _select(self, entries: Sequence[Entry], namespace: str, codec: Codec) -> Segment:
        """Checks each record that could hide a checkpoint or a write. A value's checksum covers its sources."""
        first, *heads = [each for each in entries if each["kind"] != PART]
        directory = decode(_with_parts(entries, first))
        if isinstance(directory, Record) or [each["at"] for each in entries] != [*range(heads[-1]["at"] + 1)]:
            raise ValueError("an entry is out of place")
        newest = next(it for it in reversed(heads) if it["kind"] == CHECKPOINT and it.get("ns", "") == namespace)
        # Writes may precede their checkpoint, so a record is skipped only if another one confirms its id.
        older = {each["parent"] for each in heads if "parent" in each} - {newest["id"], newest.get("parent")}
        segment = _Excerpt(self.thread, self._start, directory)
        segment.blobs = blobs = _Blobs(entries, heads)
        segment.known = dict(self._known)
        owners = {blobs.owners[number]["at"] for number, _ in newest.get("values", {}).values()}
        for head in [it for it in heads if it["at"] >= newest["at"] or it["id"] not in older or it["at"] in owners]:
            if isinstance(record := decode(_with_parts(entries, head)), Record):
                segment.add(record, 0)
        for channel, (number, _) in segment.newest[namespace].values.items():
            segment.value(number, codec, channel)
        for record in segment.writes.get((namespace, newest["id"]), ()):
            segment.value(record.state, codec)
        self._known = segment.known
        return segment


class _Blobs(dict[int, Blob]):
    """Also finds those of the records that were skipped."""

    def __init__(self, entries: Sequence[Entry], heads: Sequence[Entry]):
        self._entries = entries
        self.owners = {blob[0]: head for head in heads for blob in head["blobs"]}
        self.ranges: dict[int, Sequence[Range]] = {blob[0]: blob[3] for head in heads for blob in head["blobs"]}

    def __missing__(self, number: int) -> Blob:
        head = self.owners[number]
        offset = 0
        for blob in head["blobs"]:
            if blob[0] == number:
                break
            offset += blob[-1]
        return Blob._make((*blob[:-1], body_of(_with_parts(self._entries, head))[offset : offset + blob[-1]]))


class _Excerpt(Segment):
    """Follows ranges without decoding bodies, since most deltas of a chain contribute no literal bytes."""

    blobs: _Blobs

    def _ranges(self, number: int) -> Sequence[Range]:
        return self.blobs.ranges[number]


def _with_parts(entries: Sequence[Entry], head: Entry) -> Sequence[Entry]:
    start = head["at"]
    while start and entries[start - 1]["kind"] == PART:
        start -= 1
    return entries[start : head["at"] + 1]
