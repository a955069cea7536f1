"""The part of a response that is kept."""

KEPT_BYTES = 16 << 10


class Body:
    """Keeps the first bytes, and counts all bytes and the occurrences of a marker."""

    def __init__(self, marker: bytes = b""):
        self.head = b""
        self.size = 0
        self.marks = 0
        self._marker = marker
        self._tail = b""

    def add(self, data: bytes) -> None:
        if self.size < KEPT_BYTES:
            self.head += data[: KEPT_BYTES - self.size]
        self.size += len(data)
        if self._marker:
            # A marker may span two pieces.
            joined = self._tail + data
            self.marks += joined.count(self._marker)
            self._tail = joined[max(0, len(joined) - len(self._marker) + 1) :]
