"""Database servers on loopback, to compare raftd with. They are Debian's, unless the caller names other binaries."""

import os
import shutil
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from . import children
from .polling import wait_started
from .ports import LOOPBACK, free_ports

START_SECONDS = 30.0


@contextmanager
def postgres(programs: Path | None = None) -> Iterator[str]:
    """The address of a new server with the default settings. It refuses to run as root."""
    binaries = programs or max(Path("/usr/lib/postgresql").glob("*/bin/initdb")).parent
    user = "postgres" if os.geteuid() == 0 else None
    [port] = free_ports(1)
    with TemporaryDirectory() as folder:

        def call(program: str, *arguments: str) -> None:
            command = [str(binaries / program), f"--pgdata={folder}", *arguments]
            subprocess.run(command, user=user, cwd=folder, check=True, stdout=subprocess.DEVNULL)

        if user:
            shutil.chown(folder, user)
        call("initdb", "--auth=trust", "--username=postgres", "--encoding=UTF8")
        call("pg_ctl", f"--options=-h {LOOPBACK} -p {port} -k {folder}", f"--log={folder}/log", "start")
        try:
            yield f"postgresql://postgres@{LOOPBACK}:{port}/postgres"
        finally:
            call("pg_ctl", "stop")


@contextmanager
def redis(binary: Path = Path("redis-server")) -> Iterator[str]:
    """The address of a new server that calls fsync before it acknowledges a write."""
    [port] = free_ports(1)
    with TemporaryDirectory() as folder:
        server = start_redis(port, Path(folder), binary=binary)
        try:
            wait_started(server, Path(folder) / "log", lambda: answers_ping(port), START_SECONDS)
            yield f"redis://{LOOPBACK}:{port}"
        finally:
            children.stop(server)


def start_redis(port: int, folder: Path, *flags: str, binary: Path = Path("redis-server")) -> children.Child:
    """Does not wait for it. Its output goes to `log` in the folder."""
    place = ["--bind", LOOPBACK, "--port", str(port), "--dir", str(folder)]
    durability = ["--appendonly", "yes", "--appendfsync", "always", "--save", ""]
    return children.start([str(binary), *place, *durability, *flags], folder / "log")


def answers_ping(port: int) -> bool:
    with suppress(OSError), socket.create_connection((LOOPBACK, port), timeout=1) as connection:
        connection.sendall(b"PING\r\n")
        return connection.recv(16).startswith(b"+PONG")
    return False
