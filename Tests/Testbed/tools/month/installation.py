"""Installs the cluster with the commands of docs/operations/install.md.

The machines have no apt, sshd or systemd, so those commands are emulated. Tests/System/packaging has the real ones."""

import re
import shutil

from testbed.machines.machine import Machine
from testbed.machines.services import BACKUP, NODE
from testbed.node import NodeFailure
from testbed.operations import INSTALLATION, blocks, rclone_configuration, sections
from testbed.s3 import S3Server
from testbed.units import setting


def install(machines: list[Machine], bucket: S3Server) -> None:
    """Raises NodeFailure if a command fails, or prints something other than the page shows."""
    for language, text in blocks(sections("install.md")[INSTALLATION]):
        if language == "ini":
            for machine in machines:
                (machine.settings / "rclone.conf").write_text(rclone_configuration(bucket.remote))
            continue
        text = re.sub(r"10\.0\.0\.(\d)", lambda address: machines[int(address[1]) - 1].site.host, text)
        where, *lines = re.split(r"\n(?!#> )", text.replace("s3:my-bucket", bucket.bucket).strip())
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
        case ["systemctl", "stop", *units]:
            machine.services.stop(*units)
        case ["systemctl", "enable", "--now", *units]:
            machine.services.start(*units)
        case ["systemctl", "start", unit] if setting(unit, "Type") == "oneshot":
            machine.run(setting(unit, "ExecStart") or "")
        case ["raftctl", *_]:
            machine.run(line)
        case _:
            raise NodeFailure(f"install.md has a command that this scenario does not know: {line}")
