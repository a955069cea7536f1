"""Installs the cluster with the commands of docs/operations/install.md.

The machines have no apt, sshd or systemd, so those commands are emulated. Tests/System/packaging has the real ones."""

import re
import shutil

from testbed.machines.machine import Machine, localized
from testbed.machines.services import BACKUP, NODE
from testbed.node import NodeFailure
from testbed.operations import INSTALLATION, blocks, rclone_configuration, sections
from testbed.s3 import S3Server

# These differ from the packages' settings, to make the work of days happen in minutes.
NODE_SETTINGS = {"archive-after": "30s", "snapshot-entries": 5000, "segment-size": "8MiB"}
BACKUP_SETTINGS = "BACKUP_EVERY=5m\nBACKUP_KEEP_LAST=3\nBACKUP_KEEP_DAYS=0\n"


def install(machines: list[Machine], bucket: S3Server) -> None:
    """Raises NodeFailure if a command fails, or prints something other than the page shows."""
    for language, text in blocks(sections("install.md")[INSTALLATION]):
        if language == "ini":
            for machine in machines:
                (machine.settings / "rclone.conf").write_text(rclone_configuration(bucket.remote))
            continue
        where, *lines = re.split(r"\n(?!#> )", localized(text, machines, bucket.bucket).strip())
        for machine in machines:
            if machine.name in where or where == "# on each machine":
                for line in lines:
                    _type(machine, line, machines)


def _type(machine: Machine, line: str, machines: list[Machine]) -> None:
    match line.split():
        case ["apt", "install", *_]:
            machine.services.start(NODE, BACKUP)
            machine.run("raftctl health --wait 60s")
        case ["scp", source, "."]:
            host, _, name = source.partition(":")
            (other,) = (each for each in machines if each.site.host == host)
            shutil.copy(other.home / name, machine.home)
        case ["export", *_]:
            machine.profile += f"{line}\n"
        case ["raftctl" | "systemctl", *_]:
            machine.run(line)
        case _:
            raise NodeFailure(f"install.md has a command that this scenario does not know: {line}")
