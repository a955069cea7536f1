"""Clients that write every kind of data, and a journal from which the state of any revision follows."""

import random
import time

from testbed.client import Access
from testbed.recorder import Recorder
from testbed.workload import Connection

NAMES = 6
"""Of each kind, for each client."""


class Journal(Recorder):
    """Names are paths below /v1/. Values are the messages of a log, the value of a key, or the contents of a heap."""

    clock = staticmethod(time.time)

    @property
    def last_revision(self):
        return max(write.revision for write in self.writes)

    def revisions_at(self, moment):
        """Those that can be the last one at a Unix time. The leader's timestamps are whole milliseconds."""
        before = [write.revision for write in self.writes if write.ended < moment - 0.002]
        after = [write.revision for write in self.writes if write.began > moment + 0.002]
        return range(max(before, default=0), min(after, default=1 << 62))


class Writer:
    """Owns the names with its prefix, and retries each write until it knows the revision."""

    def __init__(self, nodes, prefix, journal, seed):
        self._connection = Connection(nodes, Access())
        self._prefix = prefix
        self._journal = journal
        self._chance = random.Random(seed)
        self._values = {}

    def step(self):
        kind = self._chance.choice(["sessions"] * 4 + ["kv"] * 2 + ["heaps"])
        path = self._path(kind)
        if self._values.get(path) is not None and self._chance.random() < 0.1:
            self._send("DELETE", path, None, path, None)
        elif kind == "sessions":
            self._change_log(path)
        elif kind == "kv":
            value = self._text()
            self._send("PUT", path, value.encode(), path, value)
        else:
            # Few seeds, so that chunks are shared, released and added again.
            value = random.Random(self._chance.randrange(40)).randbytes(20_000)
            self._send("PUT", path, value, path, value)

    def _change_log(self, path):
        messages = self._values.get(path) or []
        action = self._chance.random() if messages else 1
        target = self._path("sessions")
        if action < 0.15 and self._values.get(target) is None:
            count = self._chance.randint(1, len(messages))
            body = {"to": target.removeprefix("sessions/"), "through": count - 1}
            self._send("POST", f"{path}/fork", body, target, messages[:count])
            return
        body = {"truncate": self._chance.randrange(len(messages))} if action < 0.3 else {}
        added = [self._text() for _ in range(self._chance.randint(0 if body else 1, 3))]
        body["append"] = [{"data": message} for message in added]
        self._send("POST", path, body, path, messages[: body.get("truncate")] + added)

    def _send(self, method, target, body, path, value):
        sent = time.time()
        response = self._connection.send(method, f"/v1/{target}", body).json()
        # The response to a fork has none.
        revision = response.get("revision") or self._connection.send("GET", f"/v1/{path}").json()["revision"]
        self._journal.record(path, sent, value=value, revision=revision)
        self._values[path] = value

    def _path(self, kind):
        return f"{kind}/{self._prefix}-{self._chance.randrange(NAMES)}"

    def _text(self):
        return self._chance.randbytes(self._chance.randint(1, 600)).hex()
