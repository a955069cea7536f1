"""The manual's machines on loopback: a folder for each one's files, and a shell whose systemctl controls its node."""

import json
import os
import re
import signal
import socket
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from testbed import children, manual
from testbed.cluster import Cluster
from testbed.node import Node, NodeFailure
from testbed.operations import rclone_configuration
from testbed.ports import LOOPBACK

INSTALLATION = "docs/operations/install.md"
PAGE = "docs/operations/backup.md"
RUNBOOK = "docs/operations/runbook.md"
REMOTE = "RCLONE_CONFIG_S3_"
COMMAND_SECONDS = 300.0
SETTINGS = {
    "cluster-host": LOOPBACK,
    "http-cert": "auto",
    "auto-join": True,
    "sweep-interval": 200,
    # Long enough that a loaded machine causes no elections of its own.
    "election-timeout-min": 1500,
    "election-timeout-max": 2500,
}
SHELL = """
request() { echo "$*" >&"$DRILL_SOCKET" && read -r -u "$DRILL_SOCKET"; }
systemctl() { request "$@"; }
"""
"""`request` blocks until the drill has handled it."""
RCLONE = f"""#!/bin/bash
{SHELL}
if [[ " $* " == *" copyto "* && ${{*: -1}} == */indexes/* ]]; then request index; fi
PATH=${{PATH#*:}} exec rclone "$@"
"""
"""Reports that a backup writes its index: it has the snapshot then, and has not downloaded any contents."""


def block(text: str, pages: tuple[str, ...] = (PAGE, RUNBOOK)) -> tuple[str, str]:
    """The first line, which names the machines, and the commands of the pages' only block that contains `text`."""
    found = [block for page in pages for block in manual.blocks(page) if text in block]
    if len(found) != 1:
        raise NodeFailure(f"{len(found)} blocks of {' and '.join(pages)} have `{text}`; the drill needs exactly one")
    where, _, commands = found[0].partition("\n")
    return where, commands


class Machines:
    """db1 to db3. Their nodes are configured by files, with `peers` and `auto-join` as after `raftctl setup`."""

    def __init__(self, cluster: Cluster, authority: Path, token: Path, bucket: str, environment: dict[str, str]):
        self.cluster = cluster
        self._bucket = bucket
        self._shippers: list[children.Child] = []
        tools = cluster.data / "tools"
        tools.mkdir()
        (tools / "rclone").write_text(RCLONE)
        (tools / "rclone").chmod(0o700)
        self._environment = {
            name: value for name, value in environment.items() if not name.startswith(("RAFTD_", "RAFTCTL_", REMOTE))
        } | {
            "PATH": f"{tools}:{cluster.programs.raftd.parent}:{environment['PATH']}",
            "RAFTCTL_CA": str(authority),
            "RAFTCTL_TOKEN_FILE": str(token),
            # The drill suspends rclone while it replaces the leader.
            "RAFTCTL_STALL_TIMEOUT": "1h",
        }
        for number, node in enumerate(cluster.nodes, 1):
            node.node_id = f"db{number}"
            node.peers = []
        for node in cluster.nodes:
            self._install(node, authority)
            (self.root(node) / "etc/raftd/rclone.conf").write_text(rclone_configuration(environment))

    def root(self, node: Node) -> Path:
        return self.cluster.data / node.node_id

    def follow(self, text: str) -> None:
        """Runs the block that contains `text` on the machines that it names. Raises NodeFailure."""
        names = re.findall(r"db\d", block(text)[0])
        for node in self.cluster.nodes:
            if not names or node.node_id in names:
                self.run(node, text)

    def run(self, node: Node, text: str, on_index: Callable[[], None] | None = None) -> None:
        """Runs the block on one machine: each line must succeed, and print what its comment says. A backup is suspended
        while `on_index` runs. Raises NodeFailure."""
        status, output = self._execute(node, f"{manual.PRELUDE}\n{manual.checked(block(text)[1])}", on_index)
        if status != 0:
            raise NodeFailure(f"the manual fails on {node.node_id}:\n{output}")

    def paste(self, node: Node, text: str) -> tuple[int, str]:
        """The status and output of the block in a shell that, like a terminal, continues after an error."""
        return self._execute(node, block(text)[1], None)

    def kill_shippers(self) -> None:
        for shipper in self._shippers:
            with suppress(ProcessLookupError):
                os.killpg(shipper.pid, signal.SIGKILL)
            shipper.wait()
        self._shippers = []

    def _start_shipper(self, node: Node) -> None:
        """As raftd-backup-follow.service does: through the local node, and with its operator token."""
        root = self.root(node)
        variables = {
            # Without the wrapper of rclone.
            "PATH": self._environment["PATH"].partition(":")[2],
            "RAFTCTL_ENDPOINTS": node.url,
            "RAFTCTL_TOKEN_FILE": str(node.operator_token),
            "RAFTCTL_REPO": f"{self._bucket}/raftd",
            "RCLONE_CONFIG": str(root / "etc/raftd/rclone.conf"),
            "TMPDIR": str(root / "var/tmp"),
        }
        command = ["raftctl", "backup", "--follow", "--interval=1s", "--timeout=60"]
        self._shippers.append(children.start(command, root / "shipper.log", env=self._environment | variables))

    def _install(self, node: Node, authority: Path) -> None:
        root = self.root(node)
        for folder in ("etc/raftd", "var/lib/raftd", "var/backups", "var/tmp"):
            (root / folder).mkdir(parents=True)
        node.data = root / "var/lib/raftd"
        node.log = root.with_suffix(".log")
        settings = SETTINGS | {
            "node-id": node.node_id,
            "cluster-port": node.cluster_port,
            "advertise-addr": node.cluster_address,
            "peers": [f"{each.node_id}@{each.cluster_address}" for each in self.cluster.nodes],
            "http-port": node.client_port,
            "session-db-path": str(node.data),
            "cluster-ca": str(authority),
        }
        (root / "etc/raftd/raftd.json").write_text(json.dumps(settings))
        node.arguments = [str(self.cluster.programs.raftd), f"--config={root}/etc/raftd/raftd.json"]

    def _localized(self, node: Node, commands: str) -> str:
        """Replaces the manual's paths, addresses and bucket, and nothing else."""
        commands = re.sub(r"(?<![\w/])/(?:etc|var)/", lambda path: f"{self.root(node)}{path[0]}", commands)
        commands = re.sub(r"10\.0\.0\.(\d):7001", lambda m: self.cluster.nodes[int(m[1]) - 1].cluster_address, commands)
        return commands.replace("s3:my-bucket", self._bucket)

    def _execute(self, node: Node, commands: str, on_index: Callable[[], None] | None) -> tuple[int, str]:
        profile = block("export RAFTCTL_REPO=", (INSTALLATION,))[1]
        root = self.root(node)
        log = root / "shell.log"
        log.write_text("")
        ours, theirs = socket.socketpair()
        with ours:
            with theirs:
                variables = {
                    "DRILL_SOCKET": str(theirs.fileno()),
                    "RAFTCTL_ENDPOINTS": node.cluster_address,
                    "TMPDIR": str(root / "var/tmp"),
                }
                script = SHELL + self._localized(node, profile + commands)
                shell = children.start(
                    ["bash", "-c", script], log, cwd=root, env=self._environment | variables, pass_fds=[theirs.fileno()]
                )
            try:
                self._serve(node, ours, on_index)
                return shell.wait(), log.read_text()
            except TimeoutError:
                raise NodeFailure(f"the manual hangs on {node.node_id}:\n{log.read_text()}") from None
            finally:
                if shell.returncode is None:
                    with suppress(ProcessLookupError):
                        os.killpg(shell.pid, signal.SIGKILL)
                    shell.wait()

    def _serve(self, node: Node, connection: socket.socket, on_index: Callable[[], None] | None) -> None:
        """Handles the shell's requests until it exits."""
        connection.settimeout(COMMAND_SECONDS)
        with connection.makefile() as requests:
            for request in requests:
                if request != "index\n":
                    self._systemctl(node, request.strip())
                elif on_index is not None:
                    on_index()
                    on_index = None
                connection.sendall(b"\n")

    def _systemctl(self, node: Node, request: str) -> None:
        if request == "enable --now raftd-backup-follow":
            self._start_shipper(node)
            return
        if request not in ("start raftd", "stop raftd", "restart raftd"):
            raise NodeFailure(f"the drill does not implement systemctl {request}")
        if request != "start raftd" and node.is_running:
            node.stop()
        if request != "stop raftd" and not node.is_running:
            self.cluster.start([node], timeout=COMMAND_SECONDS)
