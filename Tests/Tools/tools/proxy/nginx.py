"""The nginx of deploy/nginx.conf before the nodes of a test."""

import re
import signal
from dataclasses import dataclass
from itertools import cycle
from pathlib import Path

from testbed import children
from testbed.cluster import Cluster
from testbed.nginx import start_nginx
from testbed.node import Node
from testbed.ports import LOOPBACK, free_ports
from testbed.programs import REPOSITORY

CONFIGURATION = REPOSITORY / "deploy" / "nginx.conf"
DEFAULT_TIMEOUTS = ["client_body_timeout", "send_timeout", "proxy_read_timeout", "grpc_read_timeout"]
LINE = re.compile(
    r'"(?P<method>\S+) \S+" (?P<status>\d+) nodes="(?P<nodes>[^"]*)" statuses="[^"]*" sent="(?P<sent>[^"]*)"'
)


@dataclass(frozen=True)
class Passage:
    """One request that went through, as the access log has it."""

    method: str
    status: int
    nodes: list[str]
    """The nodes that it was offered to, in this order."""
    sent: list[str]
    """The bytes that each of them got."""

    @property
    def was_sent_twice(self) -> bool:
        return any(count not in ("0", "-") for count in self.sent[:-1])


class Nginx:
    """Started on entry to a `with`, stopped on exit; one process, with all its files in a folder of its own.

    `timeout_seconds` replaces the timeouts of 60 s, including those that nginx has by default. `is_untimed`
    extends those for connecting to a node and probing it, which a stalled process could outlast."""

    def __init__(self, folder: Path, nodes: list[Node], timeout_seconds: int = 60, is_untimed: bool = False):
        self.folder = folder / "nginx"
        self.port, self.grpc_port = free_ports(2)
        (self.folder / "temporary").mkdir(parents=True)
        self._file = self.folder / "nginx.conf"
        text = _with_timeouts(self._configuration(nodes), timeout_seconds)
        if is_untimed:
            text = re.sub(r"(_(?:connect|next_upstream)_timeout) \d+s;", r"\1 60s;", text)
            text = text.replace("proxy_read_timeout 2s;", "proxy_read_timeout 60s;")
        self._file.write_text(text)

    @property
    def url(self) -> str:
        return f"http://{LOOPBACK}:{self.port}/mcp"

    def __enter__(self) -> "Nginx":
        self._process = start_nginx(self._file, self.port, self.grpc_port)
        return self

    def __exit__(self, *_: object) -> None:
        children.stop(self._process)

    def start_node(self, cluster: Cluster, node: Node, is_untimed: bool) -> None:
        """A node responds with 503 while it reads its log, and nginx skips it only for `fail_timeout`. With
        `is_untimed`, nginx is paused meanwhile, so that the node need not win this race."""
        if is_untimed:
            self._process.send_signal(signal.SIGSTOP)
        try:
            node.start()
            cluster.wait_for(f"{node.node_id} to read its log", node.status)
        finally:
            self._process.send_signal(signal.SIGCONT)
        cluster.wait_ready()

    def passages(self) -> list[Passage]:
        found = []
        for line in (self.folder / "access.log").read_text().splitlines():
            match = LINE.search(line)
            if match is not None:
                found.append(
                    Passage(
                        match["method"], int(match["status"]), match["nodes"].split(", "), match["sent"].split(", ")
                    )
                )
        return found

    def _configuration(self, nodes: list[Node]) -> str:
        """The file as it is shipped, but for addresses and for where files lie."""
        text = CONFIGURATION.read_text()
        upstreams = cycle(f"{node.site.host}:{node.client_port}" for node in nodes)
        text, servers = re.subn(r"(?m)^( *server )[\d.]+:\d+", lambda match: match[1] + next(upstreams), text)
        ports = {"8080": self.port, "8081": self.grpc_port}
        text, listens = re.subn(r"(?m)^( *listen )(\d+)", lambda match: f"{match[1]}{LOOPBACK}:{ports[match[2]]}", text)
        text, logs = re.subn(r"(?m)^( *access_log )\S+", rf"\g<1>{self.folder}/access.log", text)
        folders = "".join(
            f"\n    {kind}_temp_path {self.folder}/temporary/{kind};"
            for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
        )
        text, starts = re.subn(r"(?m)^http \{", "http {" + folders, text)
        if (servers, listens, logs, starts) != (2 * len(nodes), 2, 1, 1):
            raise SystemExit(f"proxy: {CONFIGURATION} is not what this script expects to change")
        return text


def _with_timeouts(text: str, seconds: int) -> str:
    defaults = "".join(f"\n    {name} 60s;" for name in DEFAULT_TIMEOUTS)
    return re.sub(r"(?<=_timeout )60s;", f"{seconds}s;", text.replace("\nhttp {", "\nhttp {" + defaults))
