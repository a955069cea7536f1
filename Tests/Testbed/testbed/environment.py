"""Keeps the settings of the user's shell, and the speed of the disk, out of the tests."""

import os
import shutil
import tempfile

PREFIXES = ("RAFTD_", "RAFTCTL_", "ETCD_", "ETCDCTL_")
TEST_SETTINGS = {"RAFTD_BIN_DIR", "RAFTD_FUZZ_BIN", "RAFTD_REWRITE", "RAFTD_SEEDS", "RAFTD_TEST_SEED"}
MEMORY, NEEDED_BYTES = "/dev/shm", 4 << 30


def isolate() -> None:
    """Unsets the programs' settings, which may name a real cluster. A proxy remains for downloads, but not loopback."""
    for name in os.environ.keys() - TEST_SETTINGS:
        if name.startswith(PREFIXES):
            del os.environ[name]
    hosts = os.environ.get("no_proxy") or os.environ.get("NO_PROXY", "")
    # The wildcard works only on its own.
    if hosts != "*":
        hosts = ",".join(dict.fromkeys(filter(None, [*hosts.split(","), "localhost", "127.0.0.1"])))
    os.environ.update(no_proxy=hosts, NO_PROXY=hosts)


def memory_backed_folder() -> str:
    """A new temporary folder. It is on disk if /dev/shm is small, or cannot hold the programs that tests compile."""
    is_usable = os.access(MEMORY, os.W_OK) and not os.statvfs(MEMORY).f_flag & os.ST_NOEXEC
    parent = MEMORY if is_usable and shutil.disk_usage(MEMORY).free >= NEEDED_BYTES else None
    return tempfile.mkdtemp(prefix="raftd-tests-", dir=parent)
