"""SeaweedFS on loopback: a master, three volume servers that each keep a copy, and a filer."""

import os
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from testbed import children
from testbed.client import Client, NoAnswer, NotSent
from testbed.node import NodeFailure
from testbed.ports import LOOPBACK, free_ports

START_SECONDS = 90.0
THREE_COPIES = "002"


@contextmanager
def seaweed(weed: Path, folder: Path) -> Iterator[str]:
    """Gives the URL of a file that is written with `fsync=true`. Version 4.18 then syncs one copy of three."""
    log = folder / "weed.log"
    with ExitStack() as stack:

        def start(role: str, *flags: str) -> list[int]:
            ports = free_ports(2)
            home = folder / f"{role}-{ports[0]}"
            home.mkdir()
            address = [f"-ip={LOOPBACK}", f"-ip.bind={LOOPBACK}", f"-port={ports[0]}", f"-port.grpc={ports[1]}"]
            stack.callback(children.kill, children.start([weed, "-logtostderr", role, *address, *flags], log, cwd=home))
            return ports

        http, grpc = start(
            "master", "-mdir=.", "-peers=none", "-telemetry=false", f"-defaultReplication={THREE_COPIES}"
        )
        master = f"-master={LOOPBACK}:{http}.{grpc}"
        for _ in range(3):
            start("volume", "-dir=.", master)
        port, _ = start("filer", master, "-localSocket=socket", f"-defaultReplicaPlacement={THREE_COPIES}")
        _wait_writable(port, log)
        yield f"http://{LOOPBACK}:{port}/heaps/large?fsync=true"


def _wait_writable(port: int, log: Path) -> None:
    """The first write of several chunks takes many seconds, which must not count."""
    deadline = time.monotonic() + START_SECONDS
    while time.monotonic() < deadline:
        with suppress(NotSent, NoAnswer), Client(port, START_SECONDS) as client:
            if client.put("/heaps/first?fsync=true", os.urandom(32 << 20)).status == 201:
                return
        time.sleep(0.2)
    raise NodeFailure(f"SeaweedFS takes no writes, see {log}")
