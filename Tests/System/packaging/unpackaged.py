"""Machines for binaries that are not packaged. They boot this machine's /usr, with the packages' files on top.

Needs root and a private mount namespace. No file of this machine changes."""

import re
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import mkdtemp

from testbed.programs import REPOSITORY
from testbed.units import UNITS

from .machine import BRIDGE, Machine

DEBIAN = REPOSITORY / "deploy/debian"
# Not all of /etc, which would start this machine's services.
SHARED_SETTINGS = "alternatives group ld.so.cache login.defs nsswitch.conf os-release pam.d passwd security"
# Long enough that a loaded machine causes no elections, and short enough for a test.
SETTINGS = '"election-timeout-min": 1500, "election-timeout-max": 2500, "replace-after": "10s", "segment-size": "9MiB",'
# What the pages need of apt and scp. /mnt/ADDRESS is root's home on another machine.
STAND_INS = """
apt() { sh /usr/share/raftd/raftd.postinst configure && systemctl enable --now raftd; }
scp() { cp "/mnt/${1/://}" "$2"; }
"""


def _mount(*arguments: str | Path) -> None:
    subprocess.run(["mount", *arguments], check=True)


def _unpack(binaries: Path, usr: Path) -> None:
    for folder in ("bin", "lib/systemd/system", "libexec/raftd", "share/raftd"):
        (usr / folder).mkdir(parents=True)
    for name in ("raftd", "raftctl"):
        shutil.copy(binaries / name, usr / "bin")
        # The unit's sandbox may hide the toolchain.
        for library in re.findall(r"=> (\S*/swift/\S+)", subprocess.check_output(["ldd", binaries / name], text=True)):
            shutil.copy(library, usr / "lib")
    for file in UNITS.iterdir():
        shutil.copy(file, usr / ("lib/systemd/system" if file.suffix else "libexec/raftd"))
    for name in ("backup.env", "rclone.conf", "raftd.postinst"):
        shutil.copy(DEBIAN / name, usr / "share/raftd")
    (usr / "share/raftd/raftd.json").write_text((DEBIAN / "raftd.json").read_text().replace("{", "{" + SETTINGS))


def prepare(binaries: Path, folder: Path) -> None:
    """The machines' files are in memory, so that a slow fsync does not degrade the health status."""
    _mount("-t", "tmpfs", "tmpfs", folder)
    # systemd-nspawn keeps files there, under the machines' names.
    _mount("-t", "tmpfs", "tmpfs", "/run")
    system = folder / "system"
    for name in ("etc", "root", "srv", "var/backups", "var/lib", "var/tmp", "mnt/10.0.0.1"):
        (system / name).mkdir(parents=True)
    for name in ("bin", "lib", "lib64", "sbin"):
        (system / name).symlink_to(f"usr/{name}")
    subprocess.run(["cp", "--archive", *SHARED_SETTINGS.split(), system / "etc"], cwd="/etc", check=True)
    (system / "etc/machine-id").touch()
    (system / "etc/hosts").write_text("127.0.0.1 localhost\n")
    _unpack(binaries, system / "usr")


@contextmanager
def machine(folder: Path, number: int) -> Iterator[Machine]:
    """A new machine in a prepared folder: dbN at 10.0.0.N. `apt install` sets up raftd, and `scp` reads from db1."""
    root = folder / f"db{number}"
    root.mkdir(exist_ok=True)
    layers = f"lowerdir={folder}/system,upperdir={mkdtemp(dir=folder)},workdir={mkdtemp(dir=folder)}"
    _mount("-t", "overlay", "-o", layers, "overlay", root)
    root.chmod(0o755)
    _mount("-t", "overlay", "-o", f"ro,lowerdir={folder}/system/usr:/usr", "overlay", root / "usr")
    _mount("--bind", folder / "db1/root", root / "mnt/10.0.0.1")
    with Machine(root, BRIDGE, f"10.0.0.{number}") as booted:
        booted.type(STAND_INS.strip())
        yield booted
