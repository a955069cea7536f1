"""The binaries of etcd and NATS."""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from testbed.programs import REPOSITORY

BINARIES = {"etcd": "etcd", "nats": "nats-server"}
PACKAGES = {"etcd-server": "usr/bin/etcd", "nats-server": "usr/sbin/nats-server"}
"""Debian's packages, and the binary in each."""
CACHE = REPOSITORY / ".build" / "peers"
KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
# Private lists and caches, and none of the hooks that maintain the machine's own.
APT_CONFIGURATION = """
Dir::Etc::SourceList "{folder}/unstable.list";
Dir::Etc::SourceParts "/dev/null";
Dir::State::Lists "{folder}/lists";
Dir::Cache "{folder}";
Acquire::Languages "none";
#clear APT::Update;
"""


def find(systems: list[str], folder: Path | None) -> dict[str, Path]:
    """The binary of each peer among `systems`: from `folder`, or else from Debian unstable, downloaded once."""
    binaries = {system: (folder or CACHE).resolve() / BINARIES[system] for system in systems if system in BINARIES}
    if folder is None and not all(binary.exists() for binary in binaries.values()):
        _download()
    for binary in binaries.values():
        if not os.access(binary, os.X_OK):
            raise SystemExit(f"peers: {binary} is not an executable: add it, or leave its system out of --systems")
    return binaries


def _download() -> None:
    """Installs nothing. apt verifies the packages against Debian's keys."""
    print(f"downloading {' and '.join(PACKAGES)} of Debian unstable to {CACHE}", flush=True)
    CACHE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="raftd-peers-") as name:
        folder = Path(name)
        # apt downloads as an unprivileged user.
        folder.chmod(0o755)
        (folder / "lists").mkdir()
        (folder / "apt.conf").write_text(APT_CONFIGURATION.format(folder=folder))
        apt = ["apt-get", "-qq", "--config-file", str(folder / "apt.conf")]
        try:
            (folder / "unstable.list").write_text(f"deb [signed-by={KEYRING}] {_mirror()} unstable main\n")
            subprocess.run([*apt, "update", "--error-on=any"], check=True)
            subprocess.run([*apt, "download", *PACKAGES], check=True, cwd=folder)
            for package in folder.glob("*.deb"):
                subprocess.run(["dpkg-deb", "--extract", package, folder / "files"], check=True)
            for path in PACKAGES.values():
                partial = shutil.copy(folder / "files" / path, CACHE / "partial")
                os.replace(partial, CACHE / Path(path).name)
        except (OSError, subprocess.CalledProcessError) as failure:
            raise SystemExit(f"peers: cannot download the peers; pass --binaries instead: {failure}") from None


def _mirror() -> str:
    """The first Debian archive in the machine's apt sources."""
    command = ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian"]
    mirrors = subprocess.check_output(command, text=True).split()
    if not mirrors:
        raise SystemExit("peers: apt knows no Debian mirror: run apt-get update, or pass --binaries")
    return mirrors[0]
