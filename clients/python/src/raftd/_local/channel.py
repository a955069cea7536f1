"""The program's end of the connection to the supervisor process."""

import json
import os
import shutil
import socket
import subprocess
import sys
import threading
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from typing import Any, Literal

from .._base.errors import LocalClusterError

PACKET_BYTES = 65536


@dataclass(frozen=True)
class Status:
    """The supervisor's view of the nodes."""

    data_dir: Path
    endpoints: dict[str, str]
    """The client URL of each node, by name."""
    exits: dict[str, int | None]
    """The exit status of each node that was not killed on request. None while it runs."""

    @property
    def running(self) -> list[str]:
        return [name for name, status in self.exits.items() if status is None]


class Channel:
    """Starts the supervisor, which starts the nodes. Threads may share it; forked processes may not."""

    def __init__(self, binary: Path, nodes: int, data_dir: str | None, flags: list[str]):
        self._owner = os.getpid()
        self._lock = threading.Lock()
        self._ids = count()
        self._is_temporary = data_dir is None
        self._status: Status | None = None
        settings = {"owner": self._owner, "binary": str(binary), "nodes": nodes, "data_dir": data_dir, "flags": flags}
        # A variable such as RAFTD_JOIN or RAFTD_CONFIG is meant for a real deployment.
        environment = {name: value for name, value in os.environ.items() if not name.startswith("RAFTD_")}
        self._socket, other_end = socket.socketpair(type=socket.SOCK_SEQPACKET)
        # Overrides socket.setdefaulttimeout.
        self._socket.setblocking(True)
        other_end.setblocking(True)
        with other_end:
            self._process = subprocess.Popen(
                [sys.executable, "-I", "-S", Path(__file__).with_name("supervisor.py"), json.dumps(settings)],
                stdin=other_end.fileno(),
                stdout=subprocess.DEVNULL,
                env=environment,
                start_new_session=True,
            )

    @property
    def is_owner(self) -> bool:
        return os.getpid() == self._owner

    def request(self, action: Literal["start", "kill", "status"], node: str | None = None) -> Status:
        """Returns the status after the action. Raises LocalClusterError."""
        if not self.is_owner:
            raise LocalClusterError("only the process that called raftd.local() can control its nodes")
        with self._lock:
            if self._socket.fileno() < 0:
                raise LocalClusterError("the local cluster is closed: call raftd.local() again")
            request_id = next(self._ids)
            try:
                self._socket.send(json.dumps({"id": request_id, "action": action, "node": node}).encode())
                response: dict[str, Any] = {"id": None}
                # Skips the response to a request that KeyboardInterrupt abandoned.
                while response["id"] != request_id:
                    response = json.loads(self._socket.recv(PACKET_BYTES))
            except (OSError, ValueError):
                raise LocalClusterError(
                    "the supervisor process of the local cluster has exited: call raftd.local() again"
                ) from None
        if "error" in response:
            raise LocalClusterError(response["error"])
        self._status = status = Status(Path(response["data_dir"]), response["endpoints"], response["exits"])
        return status

    def close(self) -> None:
        """Returns when the nodes have exited and temporary data is removed."""
        with self._lock:
            if self._socket.fileno() >= 0:
                # Unlike close, this takes effect while a forked process has the socket too.
                self._socket.shutdown(socket.SHUT_RDWR)
                self._socket.close()
        # A supervisor that was killed takes its nodes with it, but leaves their data.
        if self._process.wait() != 0 and self._is_temporary and self._status is not None:
            shutil.rmtree(self._status.data_dir, ignore_errors=True)
