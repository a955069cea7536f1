"""The process that owns a local cluster's nodes, ports and directory, and cleans up when the program ends.

It runs as a script in its own session, with the standard library only, so it survives a SIGKILL of the program or of
its process group. PR_SET_PDEATHSIG in the program would not do: it removes no data, and fires when a thread ends.

Standard input is a socket that carries one JSON object per packet. A request is {"id", "action", "node"}, where the
action is start, kill or status. The response has the same id, and "error" or the members of `Nodes.status`.
"""

import ctypes
import fcntl
import json
import os
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

HOST = "127.0.0.1"
PACKET_BYTES = 65536
POLL_SECONDS = 0.05
LOCK_SECONDS = 2.0
"""Time for the supervisor of a program that was just killed to release the directory."""
PR_SET_PDEATHSIG = 1

Ports = dict[str, dict[str, int]]
"""The "cluster" and "client" port of each node, by name."""


class Nodes:
    """The node processes. `cleanup` kills them, then releases their ports and directory."""

    def __init__(self, settings: dict[str, Any], cleanup: ExitStack):
        names = [f"node{number}" for number in range(1, settings["nodes"] + 1)]
        self._command = [settings["binary"], *settings["flags"]]
        self._directory = _claim_directory(settings["data_dir"], cleanup)
        self._ports = _claim_ports(self._directory / "local.json", names, cleanup)
        self._processes: dict[str, subprocess.Popen[bytes]] = {}
        for name in names:
            cleanup.callback(self.kill, name)
            self.start(name)

    def start(self, name: str) -> None:
        """Kills the node first if it is running."""
        self.kill(name)
        addresses = {each: f"{HOST}:{ports['cluster']}" for each, ports in self._ports.items()}
        flags = {
            "node-id": name,
            "session-db-path": self._directory,
            "cluster-host": HOST,
            "cluster-port": self._ports[name]["cluster"],
            "advertise-addr": addresses[name],
            "peers": ",".join(f"{each}@{address}" for each, address in addresses.items()),
            "http-host": HOST,
            "http-port": self._ports[name]["client"],
        }
        command = [*self._command, *(f"--{flag}={value}" for flag, value in flags.items())]
        with open(self._directory / f"{name}.log", "ab") as log:
            self._processes[name] = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=_die_with_parent
            )

    def kill(self, name: str) -> None:
        """Loses no acknowledged write, since a node acknowledges only after fsync."""
        if process := self._processes.pop(name, None):
            process.kill()
            process.wait()

    def status(self) -> dict[str, Any]:
        """`exits` has the exit status of each node that was not killed on request; None while it runs."""
        return {
            "data_dir": str(self._directory),
            "endpoints": {name: f"http://{HOST}:{ports['client']}" for name, ports in self._ports.items()},
            "exits": {name: process.poll() for name, process in self._processes.items()},
        }


def _die_with_parent() -> None:
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def _claim_directory(data_dir: str | None, cleanup: ExitStack) -> Path:
    if data_dir is None:
        temporary = tempfile.mkdtemp(prefix="raftd-local-")
        cleanup.callback(shutil.rmtree, temporary, ignore_errors=True)
        return Path(temporary)
    os.makedirs(data_dir, mode=0o700, exist_ok=True)
    lock = os.open(data_dir, os.O_RDONLY)
    cleanup.callback(os.close, lock)
    for _ in range(round(LOCK_SECONDS / POLL_SECONDS)):
        with suppress(BlockingIOError):
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return Path(data_dir)
        time.sleep(POLL_SECONDS)
    raise ValueError(f"{data_dir} is in use by another local cluster: close that one, or choose another data_dir")


def _claim_ports(record: Path, names: list[str], cleanup: ExitStack) -> Ports:
    """Reserves the ports in `record`, or free ones, which it records: the members' addresses are part of the data."""
    directory = record.parent
    if record.exists():
        ports: Ports = json.loads(record.read_text())
        if list(ports) != names:
            raise ValueError(f"{directory} was created with nodes={len(ports)}: pass that, or choose another data_dir")
        for port in (port for of_node in ports.values() for port in of_node.values()):
            try:
                _reserve(port, cleanup)
            except OSError as error:
                raise ValueError(
                    f"the cluster in {directory} needs port {port} ({error.strerror}): stop the process that uses it"
                ) from None
        return ports
    if any(directory.glob("cluster-*/")) or (directory / "sessions").is_dir():
        raise ValueError(f"{directory} has data that raftd.local() did not create: choose another data_dir")
    ports = {name: {"cluster": _reserve(0, cleanup), "client": _reserve(0, cleanup)} for name in names}
    with open(record.with_suffix(".new"), "w") as file:
        json.dump(ports, file)
        file.flush()
        os.fsync(file.fileno())
    os.rename(file.name, record)
    return ports


def _reserve(port: int, cleanup: ExitStack) -> int:
    """Binds without listening. A node can still bind the port, but the kernel assigns it to no other socket."""
    holder = cleanup.enter_context(socket.socket())
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind((HOST, port))
    return int(holder.getsockname()[1])


def _next_request(channel: socket.socket, owner: int) -> dict[str, Any] | None:
    """None when the owner has closed the cluster or exited. Its forked children may keep the socket open."""
    while os.getppid() == owner:
        if select.select([channel], [], [], POLL_SECONDS)[0]:
            packet = channel.recv(PACKET_BYTES)
            return json.loads(packet) if packet else None
    return None


def _serve(channel: socket.socket, settings: dict[str, Any], cleanup: ExitStack) -> None:
    nodes: Nodes | None = None
    failure = ""
    try:
        nodes = Nodes(settings, cleanup)
    except (OSError, ValueError) as error:
        failure = f"cannot start the local cluster: {error}"
        cleanup.close()
    while request := _next_request(channel, settings["owner"]):
        response = _respond(nodes, request) if nodes else {"error": failure}
        channel.send(json.dumps(response | {"id": request["id"]}).encode())


def _respond(nodes: Nodes, request: dict[str, Any]) -> dict[str, Any]:
    try:
        if request["action"] == "start":
            nodes.start(request["node"])
        elif request["action"] == "kill":
            nodes.kill(request["node"])
    except OSError as error:
        return {"error": f"cannot {request['action']} {request['node']}: {error}"}
    return nodes.status()


if __name__ == "__main__":
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit())
    with suppress(ConnectionError), ExitStack() as stack:
        _serve(socket.socket(fileno=0), json.loads(sys.argv[1]), stack)
