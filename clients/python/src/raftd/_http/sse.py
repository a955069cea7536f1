"""Server-sent events, with the line endings that raftd writes."""


class Parser:
    """Parses one response, in time linear in its size."""

    def __init__(self) -> None:
        self._rest = bytearray()

    def take(self, received: bytes) -> list[dict[str, str]]:
        """The fields of each event that these bytes complete."""
        searched = max(0, len(self._rest) - 1)
        self._rest += received
        if self._rest.find(b"\n\n", searched) < 0:
            return []
        *blocks, self._rest = self._rest.split(b"\n\n")
        return [_fields(block.decode()) for block in blocks]


def _fields(block: str) -> dict[str, str]:
    lines: dict[str, list[str]] = {}
    for line in block.split("\n"):
        name, _, value = line.partition(":")
        lines.setdefault(name, []).append(value.removeprefix(" "))
    return {name: "\n".join(values) for name, values in lines.items()}
