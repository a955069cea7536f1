"""A Btrfs quota group, which `df` does not show."""

import re
import subprocess
from pathlib import Path

import pytest
from testbed.cluster import Cluster
from testbed.packages import require_debian
from testbed.support.callers import api
from testbed.support.waiting import eventually
from testbed.timings import PATIENT_FLAGS

DIAGNOSIS = re.compile(r"reports [\d.]+ [MG]iB free\. A quota or thin volume is the likely cause.*Full disk", re.DOTALL)


def btrfs(*words):
    subprocess.run(["btrfs", *words], check=True)


@pytest.fixture
def volume(tmp_path, cleanup):
    if "btrfs" not in Path("/proc/filesystems").read_text():
        pytest.skip("the kernel has not loaded Btrfs")
    require_debian("btrfs-progs")
    image, top = tmp_path / "image", tmp_path / "top"
    top.mkdir()
    for command in (["truncate", "-s", "1G", image], ["mkfs.btrfs", "-q", image], ["mount", "-o", "loop", image, top]):
        subprocess.run(command, check=True)
    cleanup.callback(subprocess.run, ["umount", "--lazy", top], check=True)
    btrfs("quota", "enable", top)
    btrfs("subvolume", "create", top / "data")
    return top / "data"


@pytest.mark.root
@pytest.mark.extended
def test_a_quota_is_reported_and_writes_resume_when_it_is_raised(programs, raftctl, volume, tmp_path, cleanup):
    btrfs("qgroup", "limit", "16M", volume)
    flags = ["--segment-size=2MiB", "--max-value-size=256KiB", *PATIENT_FLAGS]
    cluster = cleanup.enter_context(Cluster.on_free_ports(programs, tmp_path, flags, count=1, folders=[volume]))
    cluster.start()
    (node,) = cluster.nodes
    raftctl.connect(node)
    keys = iter(range(10_000))

    def put():
        return api(node).put(f"key{next(keys)}", bytes(100_000))

    rejection = eventually("a rejected write", lambda: (answer := put()).status == 507 and answer.json())
    assert rejection["code"] == "no_space" and DIAGNOSIS.search(rejection["error"]), rejection
    health = api(node).ask("GET", "/v1/cluster").json()
    assert DIAGNOSIS.search(f"{health['verdict']} {health['cure']}"), health
    assert DIAGNOSIS.search(raftctl("status", status=None).text)

    btrfs("qgroup", "limit", "256M", volume)
    eventually("a write", lambda: put().status == 201)
    eventually("the report to end", lambda: "quota" not in str(api(node).ask("GET", "/v1/cluster").json()["troubles"]))
    assert cluster.running == [node]
