"""The lines of an export, and raftctl as the tests of export and import run it."""

import json

from .backups import Raftctl
from .commands import Command

TIME = "2026-01-02T03:04:05.678Z"
HEADER = {"type": "header", "format": "raftd-export", "version": 1}
END = {"type": "end", "complete": True}
TIMEOUT = "--timeout=90"


class Exporter(Raftctl):
    def __call__(self, *words, **options):
        return super().__call__(*words, *([] if words[0] == "restore" else [TIMEOUT]), **options)

    def start(self, *words, **options):
        """`options` are Popen's. The caller closes the `Command`."""
        return Command(self.binary, *words, TIMEOUT, **self._options({}), **options)

    def load(self, data, *words, **options):
        """Imports a file with these bytes or records."""
        (self.folder / "input").write_bytes(data if isinstance(data, bytes) else encoded(data))
        return self("import", "input", *words, **options)

    def records(self, *words, **options):
        return decoded(self("export", *words, **options).data)


def log(name, *messages, **fields):
    """The records that export writes for a log."""
    session = {"session": name, "first_index": 0, "entries": len(messages), "changed_at": TIME, "state": {}}
    entry = {"type": "entry", "session": name, "timestamp": TIME}
    entries = [entry | {"index": index, "data": data} for index, data in enumerate(messages)]
    return [{"type": "session", **session, **fields}, *entries]


def key(name, value, **fields):
    return [{"type": "key", "key": name, "value": value, **fields}]


def encoded(records):
    return "".join(json.dumps(record, ensure_ascii=False) + "\n" for record in records).encode()


def decoded(data):
    """The records of a complete export, without its first and last line."""
    header, *records, end = map(json.loads, data.splitlines())
    assert (header, end) == (HEADER, END)
    return records
