"""What all measurements of contents share."""

import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from testbed.cluster import Cluster
from testbed.programs import Programs
from testbed.running import fresh_folder

Figures = dict[str, float]


@dataclass(frozen=True)
class Bench:
    programs: Programs
    size: int
    """Of the large heap, in bytes."""
    seconds: float
    """Of each load."""

    @contextmanager
    def cluster(self) -> Iterator[Cluster]:
        with (
            scratch() as folder,
            Cluster.on_free_ports(self.programs, folder, ["--max-heap-size=16GiB"]) as nodes,
        ):
            nodes.start()
            yield nodes


@contextmanager
def scratch() -> Iterator[Path]:
    """A folder on a disk that has nothing left to write. It stays after a failure."""
    folder = fresh_folder("contents")
    os.sync()
    yield folder
    shutil.rmtree(folder)
