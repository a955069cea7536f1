"""One raftd process."""

import json
import os
import shutil
import signal
import subprocess
from collections.abc import Container, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from . import children
from .client import Access, Answer, Client, NoAnswer, NotSent
from .ports import LOOPBACK, free_ports

LISTS = {"--peers", "--allowed-hosts", "--allowed-origins", "--advertise-client-urls"}


class NodeFailure(Exception):
    """A node ended that should run, or did not do in time what it should."""


@dataclass(frozen=True)
class Site:
    """The place where a node runs."""

    host: str = LOOPBACK
    """The address that it binds, and at which clients reach it."""
    peer_address: str | None = None
    """The address that it tells its peers, if that is not host and cluster port."""
    launcher: tuple[str, ...] = ()
    """The command in front of the one that starts it; it must end by becoming that."""


@dataclass
class Node:
    node_id: str
    cluster_port: int
    """0 for a standalone node."""
    client_port: int
    arguments: list[str]
    """The command that starts it, without --peers."""
    data: Path
    """Its --session-db-path."""
    log: Path
    """The file that its stderr is appended to."""
    site: Site = field(default_factory=Site)
    peers: list[str] = field(default_factory=list)
    """The nodes that it founds the cluster with, if it does not join one."""
    authorities: Path | None = None
    """The certificates that its clients trust."""
    is_expected: bool = False
    """True since it was started, until it is killed or stopped."""
    _process: children.Child | None = field(default=None, repr=False)
    _log_offset: int = field(default=0, repr=False)

    @classmethod
    def standalone(cls, raftd: Path, data: Path, log: Path, *flags: str) -> "Node":
        """A node without a cluster port, on a free client port."""
        (port,) = free_ports(1)
        return cls(
            "node1", 0, port, [str(raftd), "--session-db-path", str(data), "--http-port", str(port), *flags], data, log
        )

    @property
    def process(self) -> children.Child:
        """The process of its last start."""
        if self._process is None:
            raise NodeFailure(f"{self.node_id} was never started")
        return self._process

    @property
    def was_started(self) -> bool:
        return self._process is not None

    @property
    def cluster_address(self) -> str:
        return self.site.peer_address or f"{self.site.host}:{self.cluster_port}"

    @property
    def url(self) -> str:
        return f"{'https' if self.authorities else 'http'}://{self.site.host}:{self.client_port}"

    @property
    def directory(self) -> Path:
        """The folder of its state."""
        return self.data / (f"cluster-{self.node_id}" if self.cluster_port else "sessions")

    @property
    def is_running(self) -> bool:
        return self.was_started and self.process.poll() is None

    def start(self, *more: str) -> None:
        """`more` are flags for this start, and override others. The node is killed when the calling thread ends."""
        if self.peers and "--join" not in more:
            more = ("--peers", ",".join(self.peers), *more)
        self._log_offset = _size(self.log)
        self._process = children.start(with_overrides([*self.arguments, *more], LISTS), self.log, self.site.launcher)
        self.is_expected = True

    def send_signal(self, number: signal.Signals) -> None:
        self.process.send_signal(number)

    def kill(self) -> None:
        """kill -9, and waits until the process is gone."""
        self.is_expected = False
        children.kill(self.process)

    def stop(self, timeout: float = 15.0) -> int:
        """SIGTERM; the exit status. A node that does not end in time is killed."""
        self.ask_to_stop()
        return self.wait_stopped(timeout)

    def ask_to_stop(self) -> None:
        """SIGTERM, also to a node that is paused. Once: a second one makes it end at once."""
        self.is_expected = False
        self.process.send_signal(signal.SIGCONT)
        self.process.terminate()

    def wait_stopped(self, timeout: float = 15.0) -> int:
        try:
            return self.process.wait(timeout)
        except subprocess.TimeoutExpired:
            self.kill()
            return self.process.returncode

    def wipe(self) -> None:
        """Forgets all that it has stored. It must not run."""
        shutil.rmtree(self.directory, ignore_errors=True)

    @property
    def logged(self) -> str:
        """Its log since its last start."""
        return self.log.read_bytes()[self._log_offset :].decode(errors="replace")

    def last_words(self, lines: int = 5) -> str:
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-lines:])

    def check_running(self) -> None:
        if not self.is_running:
            raise NodeFailure(
                f"{self.node_id} ended with {self.process.returncode}; {self.log} says:\n{self.last_words()}"
            )

    @property
    def operator_token(self) -> Path:
        """The file with the token that it accepts from its operator."""
        return self.directory / "operator-token"

    def client(self, port: int, timeout: float) -> Client:
        """An operator's client of one of its ports."""
        try:
            token = self.operator_token.read_text().strip() or None
        except FileNotFoundError:
            # An older program, or one that only starts.
            token = None
        return Client(port, timeout, self.site.host, Access(self.authorities, token))

    def ask(self, path: str, timeout: float = 2.0) -> Answer | None:
        """One question on a connection of its own; None when the node does not answer."""
        try:
            with self.client(self.client_port, timeout) as client:
                return client.get(path)
        except (NotSent, NoAnswer):
            return None

    def get(self, path: str, timeout: float = 60.0) -> Answer:
        """As `ask`, of a node that must answer. Raises NodeFailure."""
        answer = self.ask(path, timeout)
        if answer is None:
            raise NodeFailure(f"{self.node_id} does not answer GET {path}")
        return answer

    def administer(self, path: str, document: dict, timeout: float = 15.0) -> Answer:
        """POSTs to the cluster port. Raises NotSent or NoAnswer."""
        with self.client(self.cluster_port, timeout) as client:
            return client.request("POST", path, json.dumps(document).encode(), {"Content-Type": "application/json"})

    def status(self, timeout: float = 2.0) -> dict | None:
        """`/raft/status`; None when it does not answer."""
        answer = self.ask("/raft/status", timeout)
        return answer.json() if answer is not None and answer.status == 200 else None

    @property
    def is_ready(self) -> bool:
        """It answers and knows a leader that is heard."""
        answer = self.ask("/readyz")
        return answer is not None and answer.status == 200

    @property
    def processor_seconds(self) -> float:
        """What the process has used of all cores."""
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    @property
    def resident_bytes(self) -> int:
        """The memory of the process."""
        fields = Path(f"/proc/{self.process.pid}/statm").read_text().split()
        return int(fields[1]) * 4096

    def disk_bytes(self, name: str = "") -> int:
        """The size of the files in its directory, or in one folder of it."""
        return sum(_size(path) for path in (self.directory / name).rglob("*"))


def with_overrides(command: Sequence[str | Path], lists: Container[str] = ()) -> list[str]:
    """Keeps the last value of each repeated flag, which the programs would reject, and all values of `lists`."""
    options: list[list[str]] = []
    for word in map(str, command):
        if word.startswith("--") or not options:
            options.append([word])
        else:
            options[-1].append(word)
    names = [option[0].partition("=")[0].replace("--data-dir", "--session-db-path") for option in options]
    kept = [
        option
        for place, option in enumerate(options)
        if names[place] in lists or names[place] not in names[place + 1 :]
    ]
    return [word for option in kept for word in option]


def _size(path: Path) -> int:
    """0 for what was removed meanwhile."""
    try:
        return path.stat().st_size if path.is_file() else 0
    except FileNotFoundError:
        return 0
