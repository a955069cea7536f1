"""A machine in namespaces, with the files of the Debian packages at their usual paths. Needs root."""

import json
import re
import shlex
import shutil
import socket
import subprocess
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryFile
from typing import IO, Any

from testbed import children, manual
from testbed.node import NodeFailure, Site
from testbed.partial_failures.connections import Connections
from testbed.partial_failures.host import Host
from testbed.programs import REPOSITORY, Programs
from testbed.small_disk import SmallDisk
from testbed.units import UNITS, setting

from .services import BACKUP, NODE, SHIPPER, Services

DEBIAN = REPOSITORY / "deploy/debian"
DISK_MIB = 2048
COMMAND_SECONDS = 900
# The host's files stay unchanged: a read-only overlay adds the machine's own.
MOUNTS = """
hostname "$1"
for tree in /etc /usr /var/lib; do mount -t overlay -o "ro,lowerdir=files$tree:$tree" overlay $tree; done
mount --bind files/etc/raftd /etc/raftd
mount --bind disk /var/lib/raftd
mount --bind backups /var/backups
echo
exec sleep infinity
"""
SYSTEMCTL = 'systemctl() { echo "$*" >&"$SYSTEMD" && read -r -u "$SYSTEMD"; }'
"""Sends its arguments through the socket $SYSTEMD, and waits until they have been carried out."""


class Machine:
    """Runs within a `with`, at first with no service. It is named after `folder`, which has its files and logs."""

    def __init__(self, folder: Path, site: Site, programs: Programs, settings: dict[str, Any], backup_settings: str):
        """The settings are added to those of the packages, in raftd.json and backup.env."""
        self.name, self.site = folder.name, site
        self.url = f"https://{site.host}:8001"
        self.home, self.settings = folder / "home", folder / "files/etc/raftd"
        self.disk = SmallDisk(folder / "disk", DISK_MIB, folder / "disk.img")
        self.services = Services(self._launch)
        self.profile = ""
        """The lines of root's ~/.bashrc."""
        self._folder = folder
        self._unpack(programs, settings, backup_settings)

    def __enter__(self) -> "Machine":
        with ExitStack() as stack:
            stack.enter_context(self.disk)
            command = ["unshare", "--mount", "--uts", "sh", "-ec", MOUNTS, "sh", self.name]
            self._holder = children.start(command, None, self.site.launcher, cwd=self._folder, stdout=subprocess.PIPE)
            stack.enter_context(self._holder)
            stack.callback(children.kill, self._holder)
            if self._holder.stdout is None or not self._holder.stdout.readline():
                raise NodeFailure(f"{self.name} cannot mount its files")
            stack.enter_context(self.services)
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()

    def run(self, commands: str) -> str:
        """Types them as root, and returns their output. Raises NodeFailure if one fails: see `manual.checked`."""
        status, output, errors = self.paste(manual.checked(commands), manual.PRELUDE)
        if status != 0:
            raise NodeFailure(f"{self.name}: the last command exited with {status}:\n{errors}{output}")
        return output

    def paste(self, commands: str, prelude: str = "") -> tuple[int, str, str]:
        """The status, stdout and stderr of a shell that, like a terminal, continues after an error."""
        ours, theirs = socket.socketpair()
        script = f"SYSTEMD={theirs.fileno()}\n{SYSTEMCTL}\n{prelude}\n{self.profile}{commands}"
        command = ["timeout", str(COMMAND_SECONDS), "bash", "-c", script]
        with ours, TemporaryFile() as output, TemporaryFile() as errors:
            with theirs:
                shell = self._start(command, None, stdout=output, stderr=errors, pass_fds=[theirs.fileno()])
            try:
                for request in ours.makefile():
                    self._systemctl(request)
                    ours.sendall(b"\n")
                return shell.wait(), _text_of(output), _text_of(errors)
            finally:
                children.stop(shell)

    def as_host(self, connections: Connections) -> Host:
        site = Site(self.site.host, launcher=self._launcher)
        return Host(site, self.disk, lambda: self.services.process(NODE), connections, 7001, Path("/var/lib/raftd"))

    def completed_starts(self) -> int:
        """How often its node has loaded its data and opened its ports."""
        return (self._folder / f"{NODE}.log").read_bytes().count(b" ready ")

    def power_off(self) -> None:
        self.services.kill(NODE, SHIPPER, BACKUP)

    def power_on(self) -> None:
        self.services.start(NODE, SHIPPER, BACKUP)

    def wipe(self) -> None:
        """Powers it off, and empties the data disk."""
        self.power_off()
        for path in self.disk.path.iterdir():
            shutil.rmtree(path)

    def _unpack(self, programs: Programs, settings: dict[str, Any], backup_settings: str) -> None:
        files = self._folder / "files"
        for folder in ("etc/raftd", "usr/bin", "usr/libexec/raftd", "var/lib/raftd"):
            (files / folder).mkdir(parents=True)
        for folder in ("home", "tmp", "backups"):
            (self._folder / folder).mkdir()
        for program in (programs.raftd, programs.raftctl):
            (files / "usr/bin" / program.name).symlink_to(program)
        shutil.copy(UNITS / BACKUP, files / "usr/libexec/raftd")
        packaged = json.loads((DEBIAN / "raftd.json").read_text())
        (self.settings / "raftd.json").write_text(json.dumps(packaged | settings | {"node-id": self.name}))
        (self.settings / "backup.env").write_text((DEBIAN / "backup.env").read_text() + backup_settings)

    def _systemctl(self, request: str) -> None:
        match request.split():
            case ["start", unit] if setting(unit, "Type") == "oneshot":
                self.run(setting(unit, "ExecStart") or "")
            case ["start", *units] | ["enable", "--now", *units]:
                self.services.start(*units)
            case ["stop", *units]:
                self.services.stop(*units)
            case ["restart", *units]:
                self.services.stop(*units)
                self.services.start(*units)
            case _:
                raise NodeFailure(f"{self.name} does not emulate systemctl {request}")

    @property
    def _launcher(self) -> tuple[str, ...]:
        return "nsenter", f"--target={self._holder.pid}", "--mount", "--uts", "--net"

    def _launch(self, unit: str) -> children.Child:
        return self._start(shlex.split(setting(unit, "ExecStart") or ""), self._folder / f"{unit}.log")

    def _start(self, command: list[str], log: Path | None, **options: Any) -> children.Child:
        enter = [*self._launcher, "env", f"--chdir={self.home}"]
        variables = {"PATH": "/usr/sbin:/usr/bin", "HOME": str(self.home), "TMPDIR": str(self._folder / "tmp")}
        return children.start(command, log, enter, env=variables, **options)


def localized(text: str, machines: list[Machine], bucket: str) -> str:
    """Replaces the manual's addresses and bucket."""
    text = re.sub(r"10\.0\.0\.(\d)", lambda address: machines[int(address[1]) - 1].site.host, text)
    return text.replace("s3:my-bucket", bucket)


def _text_of(file: IO[bytes]) -> str:
    file.seek(0)
    return file.read().decode(errors="replace")
