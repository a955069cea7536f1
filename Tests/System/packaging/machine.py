"""A Debian system that boots in a container, with a root shell. Needs root."""

import errno
import os
import subprocess
import time
from functools import partial
from pathlib import Path
from uuid import uuid4

from testbed import children, manual
from testbed.node import NodeFailure
from testbed.support.waiting import eventually

NSPAWN = ["systemd-nspawn", "--quiet", "--register=no", "--keep-unit", "--console=pipe"]
BOOT_SECONDS = 60.0
BRIDGE = "machines"


class Machine:
    """Runs within a `with`. It is named after its root folder, and has `address` on the `bridge`."""

    def __init__(self, root: Path, bridge: str, address: str):
        self._root, self._bridge, self._address = root, bridge, address
        self._log = root.with_suffix(".log")
        # Machines that shared a control group would end each other's services.
        name = f"raftd-{root.name}-{uuid4().hex}"
        self._groups = [group / name for group in _own_groups()]

    def __enter__(self) -> "Machine":
        (self._root / "etc/hostname").write_text(f"{self._root.name}\n")
        enter = "".join(f"mkdir '{group}' && echo $$ >'{group}/cgroup.procs' && " for group in self._groups)
        command = [*NSPAWN, f"--directory={self._root}", f"--network-bridge={self._bridge}", "--boot"]
        self._container = children.start(command, self._log, launcher=["sh", "-c", f'{enter}exec "$@"', "sh"])
        shell = ["nsenter", "--all", f"--target={self._wait_for_systemd()}", "bash"]
        variables = {"PATH": "/usr/sbin:/usr/bin", "HOME": "/root", "DEBIAN_FRONTEND": "noninteractive"}
        self._shell = children.start(shell, self._log, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=variables)
        self.type(f"{manual.PRELUDE}\ncd\nip address add {self._address}/24 dev host0\nip link set host0 up")
        # The shell exits before it shows the output of a checked command that fails.
        self.type("""trap 'sed "s/^/last output: /" "$printed" >&2 2>/dev/null' EXIT""")
        self.type("systemctl start multi-user.target")
        return self

    def __exit__(self, *_: object) -> None:
        self._shell.communicate()
        children.stop(self._container)
        for group in self._groups:
            for folder, _folders, _files in os.walk(group, topdown=False):
                # The container's processes can outlast systemd-nspawn.
                eventually(f"{folder} to be empty", partial(_remove_group, folder))

    def type(self, commands: str) -> None:
        """Raises NodeFailure, with the end of the output, if a line fails. See `manual.checked`."""
        assert self._shell.stdin and self._shell.stdout
        self._shell.stdin.write(f"{{ {manual.checked(commands)}\n}} </dev/null >&2; echo\n".encode())
        self._shell.stdin.flush()
        if not self._shell.stdout.readline():
            raise self._failure("the last command failed")

    def output(self, commands: str) -> str:
        """Types the commands, and returns what they print."""
        self.type(f"{{ {'; '.join(commands.strip().splitlines())}; }} >/root/output")
        return (self._root / "root/output").read_text()

    def _wait_for_systemd(self) -> str:
        """Its process id, once it takes commands."""
        deadline = time.monotonic() + BOOT_SECONDS
        parent = self._container.pid
        while time.monotonic() < deadline and self._container.poll() is None:
            for pid in subprocess.run(["pgrep", "-xP", str(parent), "systemd"], capture_output=True).stdout.split():
                if Path(f"/proc/{pid.decode()}/root/run/systemd/private").exists():
                    return pid.decode()
            time.sleep(0.1)
        raise self._failure("it did not boot")

    def _failure(self, reason: str) -> NodeFailure:
        return NodeFailure(f"{self._root.name}: {reason}:\n{self._log.read_text(errors='replace')[-4000:]}")


def _remove_group(folder: str) -> bool:
    """False while the control group has processes."""
    try:
        os.rmdir(folder)
    except OSError as error:
        if error.errno != errno.EBUSY:
            raise
        return False
    return True


def _own_groups() -> list[Path]:
    """The control groups of this process in the hierarchies by which systemd tells its services apart."""
    top = Path("/sys/fs/cgroup")
    mounts = {"name=systemd": top / "systemd", "": top if (top / "cgroup.procs").exists() else top / "unified"}
    lines = [line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().splitlines()]
    return [mounts[name] / path.lstrip("/") for _, name, path in lines if name in mounts and mounts[name].exists()]
