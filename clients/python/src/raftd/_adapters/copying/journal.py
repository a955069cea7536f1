"""What earlier copies have done. Without it, an item that the target has removed looks like a new one of the source."""

import json
from collections.abc import Iterable
from os import PathLike
from typing import Any

from ..._base.errors import RaftdError
from ..digests import DIGEST_BYTES

SCHEMA = """
    PRAGMA locking_mode = EXCLUSIVE;
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = NORMAL;
    CREATE TABLE IF NOT EXISTS bases (name TEXT PRIMARY KEY, digests BLOB NOT NULL);
    CREATE TABLE IF NOT EXISTS notes (number INTEGER PRIMARY KEY, note TEXT NOT NULL);
"""


class Journal:
    """An SQLite file, which one copy holds at a time."""

    def __init__(self, path: str | PathLike[str]):
        # Python can be built without SQLite, and the rest of the client works there.
        import sqlite3

        try:
            self._db = sqlite3.connect(path, timeout=0, isolation_level=None)
            self._db.executescript(SCHEMA)
        except sqlite3.Error as error:
            raise RaftdError(f"journal {path}: {error}. Pass a writable file that no other copy is using.") from error

    def base(self, name: object) -> set[bytes]:
        """The digests that the two sides last had in common."""
        [data] = self._db.execute("SELECT digests FROM bases WHERE name = ?", [ascii(name)]).fetchone() or [b""]
        return {data[start : start + DIGEST_BYTES] for start in range(0, len(data), DIGEST_BYTES)}

    def set_base(self, name: object, digests: Iterable[bytes]) -> None:
        self._db.execute("REPLACE INTO bases VALUES (?, ?)", [ascii(name), b"".join(digests)])

    def add_note(self, note: Any) -> int | None:
        """Records work that the next copy must finish if this one is killed. Returns the note's number."""
        return self._db.execute("INSERT INTO notes (note) VALUES (?)", [json.dumps(note)]).lastrowid

    def notes(self) -> list[tuple[int, Any]]:
        """With their numbers, the newest first."""
        rows = self._db.execute("SELECT number, note FROM notes ORDER BY number DESC")
        return [(number, json.loads(note)) for number, note in rows]

    def remove_note(self, number: int | None) -> None:
        self._db.execute("DELETE FROM notes WHERE number = ?", [number])

    def close(self) -> None:
        self._db.close()
