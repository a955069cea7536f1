"""Backups that are made once for all tests."""

import shutil
from dataclasses import dataclass
from pathlib import Path

import pytest
from testbed.cluster import Cluster
from testbed.support.backups import Raftctl, write
from testbed.support.heaps import noise
from testbed.support.nodes import PATIENCE


@dataclass(frozen=True)
class Saved:
    folder: Path
    backups: list[dict]
    """What `raftctl backup` has reported for the three backups in `repo`, oldest first."""
    versions: list[dict]
    """The data of each. They share the heap `shared`, and differ in `changing`. The files have the last version."""


@pytest.fixture
def source(raftctl, member):
    """A cluster of one, which `raftctl` is connected to."""
    raftctl.connect(member)
    return member


@pytest.fixture(scope="session")
def originals(programs, tmp_path_factory):
    raftctl = Raftctl(programs, tmp_path_factory.mktemp("saved"))
    backups, versions = [], []
    flags = ["--peers", "", *PATIENCE]
    with Cluster.on_free_ports(programs, tmp_path_factory.mktemp("source"), flags, count=1) as cluster:
        cluster.start()
        (node,) = cluster.nodes
        raftctl.connect(node)
        for number in range(3):
            versions.append(write(node, {"shared": noise("shared", 30_000), "changing": noise(number, 20_000)}))
            backups.append(raftctl.json("backup", "--repo", "repo"))
        raftctl("backup", "complete")
        raftctl("backup", "split", "--contents", "chunks")
    return Saved(raftctl.folder, backups, versions)


@pytest.fixture
def saved(originals, tmp_path):
    """Copies to the test's folder: the repository `repo`, the file `complete`, and the file `split` with `chunks`."""
    shutil.copytree(originals.folder, tmp_path, dirs_exist_ok=True)
    return originals


@pytest.fixture(params=["folder", "rclone"])
def location(request, tmp_path):
    """The folder `repo`, directly and through rclone."""
    return f"{':local:' if request.param == 'rclone' else ''}{tmp_path}/repo"
