"""The two things that the operator does in a month, as the manual describes them. They raise NodeFailure."""

import subprocess
from pathlib import Path

from testbed.machines.machine import Machine
from testbed.node import NodeFailure
from testbed.s3 import S3Server

from .application import UNLUCKY, Application
from .users import RECOVERED


def delete_by_mistake(application: Application) -> None:
    """A program's mistake, while the user goes on chatting."""
    if not application.client("chat", timeout=50).delete_sessions(f"chats/{UNLUCKY}/"):
        raise NodeFailure(f"{UNLUCKY} has no chats to delete")


def undo(machine: Machine) -> str:
    """Returns the summary that raftctl prints."""
    changes = machine.run(f"raftctl changes --since 1h --prefix chats/{UNLUCKY}/")
    (revision,) = (line.split()[0] for line in changes.splitlines() if "delete-prefix" in line)
    return machine.run(f"raftctl undo {revision} --to-prefix {RECOVERED}").splitlines()[-1]


def erase(application: Application, machines: list[Machine], bucket: S3Server) -> None:
    name = application.erased
    application.dismiss(name)
    if len(places := places_with(name, machines, bucket)) <= len(machines):
        raise NodeFailure(f"before the erasure, the search finds {name} only in {places}")
    application.delete_user(name)
    machines[1].run("raftctl purge  # erased on 3 members\nraftctl backup --keep-last 1")
    if places := places_with(name, machines, bucket):
        raise NodeFailure(f"after the erasure, {name} is still in {places}")


def places_with(text: str, machines: list[Machine], bucket: S3Server) -> dict[str, list[str]]:
    """The files that contain `text`, by disk or bucket."""
    copy = bucket.folder / "copy"
    bucket.rclone("sync", "--ignore-errors", bucket.bucket, copy)
    folders = {machine.name: machine.disk.path for machine in machines} | {"the bucket": copy}
    found = {name: _files_with(text, folder) for name, folder in folders.items()}
    return {name: files for name, files in found.items() if files}


def _files_with(text: str, folder: Path) -> list[str]:
    search = ["grep", "--recursive", "--files-with-matches", "--no-messages", "--fixed-strings", text]
    return subprocess.run(search, cwd=folder, stdout=subprocess.PIPE, text=True).stdout.split()
