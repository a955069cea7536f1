"""raftctl's backup commands, and the files and repositories that they write."""

import json
import os
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

from testbed import children

from . import metrics
from .callers import api
from .commands import Command
from .heaps import expect, store
from .nodes import start
from .waiting import eventually

WRAPPER = """#!/bin/sh
'{rclone}' "$@" || exit
case " $* " in
    *" lsf "* | *" --ignore-checksum "*) exit ;; # A listing or a download.
esac
echo >> '{writes}'
if [ "$(wc -l < '{writes}')" = {count} ]; then kill -{signal} $PPID; fi
"""


@dataclass(frozen=True)
class Result:
    data: bytes
    """Standard output."""
    errors: str
    status: int

    @property
    def text(self):
        """Both outputs."""
        return self.data.decode(errors="replace") + self.errors

    def json(self):
        return json.loads(self.data)


class Raftctl:
    """Runs raftctl in a folder, without the user's settings for raftctl, rclone and AWS."""

    def __init__(self, programs, folder):
        self.binary = programs.raftctl
        self.folder = folder
        inherited = {
            name: value for name, value in os.environ.items() if not name.startswith(("RAFTCTL_", "RCLONE_", "AWS_"))
        }
        self.environment = inherited | {
            "HOME": str(folder),
            "TMPDIR": str(folder / "staging"),
            "RCLONE_CONFIG": os.devnull,
            "AWS_EC2_METADATA_DISABLED": "true",
            "NO_PROXY": "*",
        }

    def connect(self, *nodes):
        addresses = [node.cluster_address if node.cluster_port else node.url for node in nodes]
        self.environment["RAFTCTL_ENDPOINTS"] = ",".join(addresses)

    def command(self, words):
        """A backup gets a long timeout: on a busy machine it would otherwise proceed without its hold."""
        has_timeout = any(str(word).startswith("--timeout") for word in words)
        patience = ["--timeout", "60"] if words[0] == "backup" and not has_timeout else []
        return [self.binary, *map(str, words), *patience]

    def __call__(self, *words, status=0, stdin=b"", **variables):
        """Checks the exit status, unless `status` is None."""
        pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
        process = children.start(self.command(words), **pipes, **self._options(variables))
        try:
            data, errors = process.communicate(stdin, timeout=300)
        finally:
            children.kill(process)
        result = Result(data, errors.decode(errors="replace"), process.returncode)
        assert status in (None, process.returncode), f"exit status {process.returncode}:\n{result.text[-2000:]}"
        return result

    def json(self, *words, **options):
        return self(*words, "--output", "json", **options).json()

    def start(self, *words, **variables):
        """The caller closes the `Command`."""
        return Command(*self.command(words), **self._options(variables))

    def listed(self, repository, *words):
        """The ids of the finished backups, oldest first."""
        return ids(self.json("backups", "--repo", repository, *words)["backups"])

    def restore(self, node, *words, **options):
        """Replaces the node's data, and starts it."""
        if node.is_running:
            node.kill()
        node.wipe()
        result = self("restore", *words, *target(node), **options)
        start(node)
        eventually("the node to be ready", lambda: node.is_ready)
        return result

    def restore_fails(self, *words, **options):
        """Checks that a restore fails and leaves no data. Returns its output."""
        result = self("restore", *words, "failed", "--cluster-port", 1, status=1, **options)
        left = [path.name for path in (self.folder / "failed").rglob("*")]
        assert not [name for name in left if name.startswith("cluster-")] and len(left) <= 1, left
        return result.text

    def interrupting_path(self, count, signal):
        """A PATH whose rclone sends a signal to raftctl after its `count`th change of the repository."""
        folder = self.folder / f"rclone-{signal}-{count}"
        folder.mkdir()
        script = WRAPPER.format(rclone=shutil.which("rclone"), writes=folder / "writes", count=count, signal=signal)
        (folder / "rclone").write_text(script)
        (folder / "rclone").chmod(0o755)
        return f"{folder}:{os.environ['PATH']}"

    def _options(self, variables):
        return {"cwd": self.folder, "env": self.environment | variables}


def ids(backups):
    return [backup["backup"] for backup in backups]


def target(node):
    """The arguments of `restore` for this node."""
    return [node.data, "--node-id", node.node_id, "--advertise-addr", node.cluster_address]


def write(node, data):
    """Stores each item as a heap, and its first bytes as a key."""
    for name, contents in data.items():
        store(node, name, contents)
        assert api(node).put(name, contents[:100]).status in (200, 201)
    return data


def check(node, data):
    """The node has what `write` has stored."""
    for name, contents in data.items():
        expect(node, name, contents)
        assert api(node).get(name).body == contents[:100]


def wait_backups(node, **fields):
    """Until `backups` in /v1/cluster, which a node caches briefly, has these fields. Returns all its fields."""

    def matching():
        backups = node.get("/v1/cluster").json()["backups"]
        return backups and fields.items() <= backups.items() and backups

    return eventually(f"backups with {fields}", matching)


def metric(node, name):
    """The metric raftd_backup_`name`."""
    return metrics.metric(node, f"backup_{name}")


def flip_bit(path, offset=None):
    """By default in the middle of the file."""
    data = bytearray(path.read_bytes())
    data[len(data) // 2 if offset is None else offset] ^= 1
    path.write_bytes(data)


def files(folder):
    """The bytes of all files, by relative path."""
    return {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def backup_object(repository, folder, backup):
    (path,) = (repository / folder).glob(f"*_{backup}")
    return path


def wait_stopped(command):
    """Until SIGSTOP has taken effect."""

    def state():
        return Path(f"/proc/{command.process.pid}/stat").read_text().rpartition(")")[2].split()[0]

    eventually("raftctl to stop", lambda: state() in "TZ")
    assert state() == "T", f"it exited with {command.wait()}:\n{command.output}"
