"""Three nodes, each on a small file system of its own."""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from testbed.cluster import Cluster
from testbed.programs import Programs
from testbed.small_disk import SmallDisk

FLAGS = ["--segment-size=1MiB", "--max-value-size=64KiB"]


@contextmanager
def on_small_disks(folder: Path, mebibytes: int, flags: list[str]) -> Iterator[tuple[Cluster, dict[str, SmallDisk]]]:
    """The cluster, and the disks by node id."""
    with ExitStack() as stack:
        disks = {f"node{n}": stack.enter_context(SmallDisk(folder / f"disk{n}", mebibytes)) for n in (1, 2, 3)}
        paths = [disk.path for disk in disks.values()]
        yield stack.enter_context(Cluster.on_free_ports(Programs.find(), folder, FLAGS + flags, folders=paths)), disks
