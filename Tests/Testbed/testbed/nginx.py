"""One nginx process."""

import socket
import time
from pathlib import Path

from . import children
from .node import NodeFailure
from .packages import require_debian
from .ports import LOOPBACK

START_SECONDS = 10.0


def start_nginx(configuration: Path, *ports: int) -> children.Child:
    """Returns when it listens on all the ports, which it opens in turn. Its files lie beside the configuration."""
    require_debian("nginx")
    folder = configuration.parent
    log = folder / "nginx.log"
    alone = f"daemon off; master_process off; pid {folder}/nginx.pid;"
    nginx = children.start(["/usr/sbin/nginx", "-p", folder, "-c", configuration, "-e", "stderr", "-g", alone], log)
    deadline = time.monotonic() + START_SECONDS
    while nginx.poll() is None and time.monotonic() < deadline:
        if all(map(_accepts, ports)):
            return nginx
        time.sleep(0.01)
    raise NodeFailure(f"nginx does not start: {log.read_text()}")


def _accepts(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((LOOPBACK, port)) == 0
