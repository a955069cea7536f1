"""The parts of a test's machine that a fault can reach."""

import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from testbed.children import Child
from testbed.links import CLUSTER_PORT
from testbed.node import NodeFailure, Site
from testbed.small_disk import SmallDisk

from .connections import Connections

DISK_MIB = 2048


@dataclass(eq=False)
class Host:
    site: Site
    """Of a `Network`. Its launcher must enter all namespaces of the node."""
    disk: SmallDisk
    process: Callable[[], Child | None]
    """The node's current process."""
    connections: Connections
    cluster_port: int = CLUSTER_PORT
    bound_at: Path | None = None
    """The path of the disk in the node's mount namespace, if it has its own."""
    dropped_packets: int = 0
    """By the faults that have ended."""

    def __post_init__(self) -> None:
        if not self.site.launcher:
            raise ValueError(f"{self.site.host} has no network namespace: use a site of a Network")

    def run(self, *command: str | Path) -> str:
        """Returns the output. Raises NodeFailure."""
        done = subprocess.run([*self.site.launcher, *command], capture_output=True, text=True)
        if done.returncode != 0:
            raise NodeFailure(f"{self.site.host}: {' '.join(map(str, command))} failed: {done.stderr}")
        return done.stdout


@contextmanager
def disks_in_memory(folder: Path, count: int, is_ext4: bool) -> Iterator[list[SmallDisk]]:
    """`folder`/node1 and so on. The speed of the machine's disk does not affect them."""
    with ExitStack() as stack:
        images = stack.enter_context(SmallDisk(folder / "images", count * DISK_MIB)).path if is_ext4 else None
        names = [f"node{number}" for number in range(1, count + 1)]
        yield [stack.enter_context(SmallDisk(folder / name, DISK_MIB, images and images / name)) for name in names]
