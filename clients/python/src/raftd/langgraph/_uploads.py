"""What is too large for one transaction is stored before it, in parts that nothing refers to yet."""

from secrets import token_hex

from .. import Delete, Exists, Put
from . import _keys as keys
from ._keys import Address
from ._records import Record, SharedValue
from ._steps import Change, Steps, apply_all, attempt

LONGEST_UPLOAD_SECONDS = 600
"""Pruning spares the parts of an upload for so long. A writer that takes longer begins again."""


class Upload:
    """The parts of one write. Their names are new, so no write changes the parts of another."""

    def __init__(self, address: Address, part_size: int):
        self._address = address
        self._part_size = part_size
        self._name = token_hex(8)
        self._parts: list[Put] = []

    def record(self, format: str, content: bytes) -> bytes:
        """The Record of an attachment. It leaves half of a transaction to the keys that go with it."""
        if len(content) <= self._part_size // 2:
            return bytes(Record(format, content))
        name, parts = self._cut(content)
        self._parts += [Put(keys.part_key(self._address, name, number), part) for number, part in enumerate(parts)]
        return bytes(Record(format, upload=name, part_count=len(parts)))

    def share(self, version: str | int | float | None, format: str, content: bytes) -> SharedValue:
        name, parts = self._cut(content)
        value = SharedValue(version, format, name, len(parts))
        self._parts += map(Put, value.keys(self._address.thread), parts)
        return value

    def send(self, beside: Change) -> Steps[Change]:
        """Returns what must join the change that refers to the parts: the parts themselves, if there is room.
        Else they are stored now, and it is the condition that nobody has deleted them since."""
        if not self._parts or (beside + Change(self._parts)).fits(self._part_size):
            return Change(self._parts)
        key = keys.upload_key(self._address.thread, self._name)
        yield from attempt(Change([Put(key, b"")]), ttl=LONGEST_UPLOAD_SECONDS)
        yield from apply_all([Change([part]) for part in self._parts], self._part_size)
        return Change([Delete(key)], [Exists(key)])

    def _cut(self, content: bytes) -> tuple[str, list[bytes]]:
        size = self._part_size
        return f"{self._name}-{len(self._parts)}", [content[at : at + size] for at in range(0, len(content), size)]
