"""Shippers of the log, the writes that they ship, and what a replay returns."""

import re
import time
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple

from .backups import Raftctl
from .callers import api
from .commands import Command
from .exports import decoded
from .waiting import eventually

CLUSTER_COMMANDS = {"changes", "delete", "export", "import", "purge", "session", "undo"}
MOMENT = r"\S+Z \(revision (\d+)\)"


class Operator(Raftctl):
    """raftctl with long timeouts. Its shippers end with `cleanup`."""

    def __init__(self, programs, folder, cleanup):
        super().__init__(programs, folder)
        self.repository = folder / "repo"
        self.environment["RAFTCTL_REPO"] = str(self.repository)
        self._cleanup = cleanup
        self._shippers = 0

    def command(self, words):
        return super().command([*words, "--timeout=90"] if words[0] in CLUSTER_COMMANDS else words)

    def follow(self, *words, interval="1s", **variables):
        """Starts a shipper."""
        self._shippers += 1
        command = self.command(["backup", "--follow", *([f"--interval={interval}"] if interval else []), *words])
        shipper = Shipper(command, self.folder / f"shipper{self._shippers}.log", **self._options(variables))
        return self._cleanup.enter_context(closing(shipper))

    def contents(self, *words):
        """Of the running cluster, unless `words` name a backup."""
        return contents(self("export", *words))

    def replayed(self, *words):
        return self.contents("--from", self.repository, *words)

    def replay_fails(self, *words):
        """The error of an export from the repository, which must leave no file."""
        errors = self("export", "failed.jsonl", "--from", self.repository, *words, status=1).errors
        assert not list(self.folder.glob("failed.jsonl*"))
        return errors


class Shipper(Command):
    """`close` kills it together with its backups and rclone."""

    def __init__(self, words, log, **options):
        self.log = log
        with log.open("w") as file:
            super().__init__(*words, stderr=file, **options)

    @property
    def logged(self):
        return self.log.read_text(errors="replace")

    def wait_logged(self, text):
        eventually(f"the shipper to log {text!r}", lambda: text in self.logged or self.process.poll() is not None)
        assert text in self.logged, self.logged


class Data:
    """Writes to one node. Each write returns its revision."""

    def __init__(self, node, token=None):
        self.caller = api(node, token)

    def send(self, method, path, body=None, headers=None, **document):
        response = self.caller.ask(method, f"/v1/{path}", body, headers, json=document or None)
        assert response.status in (200, 201), (path, response)
        return response.json()

    def put(self, key, value="value"):
        return self.send("PUT", f"kv/{key}", value)["revision"]

    def write(self, name, *messages, **fields):
        append = [{"data": message} for message in messages]
        return self.send("POST", f"sessions/{name}", append=append, **fields)["revision"]

    def delete(self, path):
        return self.send("DELETE", path)["revision"]


class Segment(NamedTuple):
    chain: int
    first: int
    last: int
    path: Path


def segments(repository):
    """In the order of the log."""
    paths = [path for path in (repository / "log").glob("*") if "." not in path.name]
    return sorted(Segment(*map(int, path.name.split("_")[1:4]), path) for path in paths)


def segment_with(repository, revision):
    (segment,) = (each for each in segments(repository) if each.first <= revision <= each.last)
    return segment


def contents(export):
    """The messages of each `sessions/NAME` and the value of each `kv/NAME` in the result of `raftctl export`."""
    found = {}
    for record in decoded(export.data):
        match record["type"]:
            case "session":
                found[f"sessions/{record['session']}"] = []
            case "entry":
                found[f"sessions/{record['session']}"].append(record["data"])
            case "key":
                found[f"kv/{record['key']}"] = record["value"]
    return found


def shipping(node):
    """`backups.continuous` of /v1/cluster; empty while the node reports none."""
    response = node.ask("/v1/cluster")
    backups = response.json().get("backups") if response and response.status == 200 else None
    return (backups or {}).get("continuous") or {}


def wait_restorable(node, revision=1, seconds=150):
    """Until the cluster reports that it can be restored through this revision. Returns the last restorable one."""

    def reached():
        last = shipping(node).get("revision") or 0
        return last >= revision and last

    return eventually(f"revision {revision} to be restorable", reached, seconds)


def last_restorable(errors):
    """The revision that an error names."""
    found = re.search(rf"last restorable moment (?:before )?is {MOMENT}", errors)
    assert found, errors
    return int(found[1])


def rfc3339(seconds):
    return datetime.fromtimestamp(seconds, UTC).isoformat(timespec="milliseconds")


def moment_between_writes():
    """The current time. No earlier or later write has this timestamp, whose unit is a millisecond."""
    time.sleep(0.002)
    moment = rfc3339(time.time())
    time.sleep(0.002)
    return moment
