"""Keeps the settings of the user's shell out of the tests."""

import os

PREFIXES = ("RAFTD_", "RAFTCTL_", "ETCD_", "ETCDCTL_")
TEST_SETTINGS = {"RAFTD_BIN_DIR", "RAFTD_FUZZ_BIN", "RAFTD_REWRITE", "RAFTD_SEEDS", "RAFTD_TARGETS", "RAFTD_TEST_SEED"}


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
