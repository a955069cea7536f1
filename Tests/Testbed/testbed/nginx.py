"""nginx, with deploy/nginx.conf or another configuration."""

import re
import signal
import socket
from itertools import cycle
from pathlib import Path

from . import children
from .cluster import Cluster
from .node import Node
from .packages import require_debian
from .polling import wait_started
from .ports import LOOPBACK, free_ports
from .programs import REPOSITORY

START_SECONDS = 10.0
CONFIGURATION = REPOSITORY / "deploy" / "nginx.conf"
DEFAULT_TIMEOUTS = ["client_body_timeout", "send_timeout", "proxy_read_timeout", "grpc_read_timeout"]
LOGGED_POST = re.compile(r'"POST .* sent="(?P<sent>[^"]*)"')
LOGGED = re.compile(r'" (?P<status>\d+) nodes="(?P<nodes>[^"]*)"')


class Nginx:
    """Started on entry to a `with`, stopped on exit; one process, with all its files in a folder of its own.

    `timeout_seconds` replaces the timeouts of 60 s, including those that nginx has by default. `is_untimed`
    extends those for connecting to a node and probing it, which a stalled process could outlast."""

    def __init__(self, folder: Path, nodes: list[Node], timeout_seconds: int = 60, is_untimed: bool = False):
        self._is_untimed = is_untimed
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

    def start_node(self, cluster: Cluster, node: Node) -> None:
        """A node responds with 503 while it reads its log, and nginx may try it then. With `is_untimed`, nginx is
        paused meanwhile."""
        if self._is_untimed:
            self._process.send_signal(signal.SIGSTOP)
        try:
            node.start()
            cluster.wait_for(f"{node.node_id} to read its log", node.status)
        finally:
            self._process.send_signal(signal.SIGCONT)
        cluster.wait_ready()

    def requests(self) -> list[tuple[int, int]]:
        """The status of each request in the access log, and the number of nodes that nginx has tried for it."""
        logged = LOGGED.finditer((self.folder / "access.log").read_text())
        return [(int(each["status"]), len(each["nodes"].split(", "))) for each in logged]

    def resent_posts(self) -> list[str]:
        """The lines of the access log in which a POST went to another node after one had received a part of it."""
        posts = list(LOGGED_POST.finditer((self.folder / "access.log").read_text()))
        assert posts, "the access log has no POST, or another format"
        return [post[0] for post in posts if set(post["sent"].split(", ")[:-1]) - {"0", "-"}]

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
        assert (servers, listens, logs, starts) == (2 * len(nodes), 2, 1, 1), f"{CONFIGURATION} has another structure"
        return text


def _with_timeouts(text: str, seconds: int) -> str:
    defaults = "".join(f"\n    {name} 60s;" for name in DEFAULT_TIMEOUTS)
    return re.sub(r"(?<=_timeout )60s;", f"{seconds}s;", text.replace("\nhttp {", "\nhttp {" + defaults))


def start_nginx(configuration: Path, *ports: int) -> children.Child:
    """Returns when it listens on all the ports, which it opens in turn. Its files lie beside the configuration."""
    require_debian("nginx")
    folder = configuration.parent
    log = folder / "nginx.log"
    alone = f"daemon off; master_process off; pid {folder}/nginx.pid;"
    nginx = children.start(["/usr/sbin/nginx", "-p", folder, "-c", configuration, "-e", "stderr", "-g", alone], log)
    wait_started(nginx, log, lambda: all(map(_accepts, ports)), START_SECONDS)
    return nginx


def _accepts(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((LOOPBACK, port)) == 0
