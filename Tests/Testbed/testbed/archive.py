"""A node's archived entries, as its metrics, files and log show them."""

import re
from contextlib import suppress
from pathlib import Path

from .forked_conversations import append, send
from .node import Node
from .polling import wait_for
from .support.metrics import metric

ARCHIVED = "raftd_sessions_archived_bytes"
RESIDENT = "raftd_sessions_resident_bytes"


def gauge(node: Node, name: str) -> int:
    return metric(node, name.removeprefix("raftd_"))


def wait_archived(leader: Node, timeout: float = 120.0) -> int:
    """With --archive-after=0: waits until all entries are archived, and returns their size."""
    # No metric counts short logs as archivable. This one counts, and is archived last since it is the newest.
    append(leader, "~newest", ["." * 2000])
    wait_for("the archiver", lambda: not gauge(leader, "raftd_sessions_archivable_bytes"), timeout, pause=0.01)
    send(leader, "DELETE", "/v1/sessions/~newest")
    return gauge(leader, ARCHIVED)


def packs(folder: Path, containing: bytes = b"") -> list[Path]:
    found = []
    for path in folder.rglob("*"):
        with suppress(FileNotFoundError, IsADirectoryError), path.open("rb") as file:
            if file.read(8) == b"RAFTDPAK" and containing in file.read():
                found.append(path)
    return found


def longest_turn(log: str) -> str:
    """In the log of a node with --log-level=debug."""
    turns = re.findall(r"slow turn: ([\d.]+) ms of CPU time, mostly in (.*)", log)
    return "{} ms ({})".format(*max(turns, key=lambda turn: float(turn[0]))) if turns else "no slow turn"
