"""Runs one task on copies of a system. Its arguments are the task, the system and a folder for the copies.

It is a separate process, because it needs its own network and PID namespaces."""

import subprocess
import sys
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from . import backup_timer, pages
from .machine import BRIDGE, Machine
from .systems import run_without_systemd

# What an operator does, one after the other. The first command that fails ends it.
WITHOUT_SYSTEMD = """
apt-get install --yes /packages/1/*.deb
grep "node-id.*$(uname -n)" /etc/raftd/raftd.json
test -z "$(ldd /usr/bin/raftd /usr/bin/raftctl | grep -E 'swift|Foundation|not found')"
ls /usr/share/{bash-completion/completions/,zsh/vendor-completions/_}raft{d,ctl}
ls /usr/share/fish/vendor_completions.d/raft{d,ctl}.fish
setpriv --reuid raftd --regid raftd --init-groups raftd --config /etc/raftd/raftd.json &
raftctl put greeting hello
test "$(raftctl get greeting)" = hello
kill %1
wait %1
apt-get purge --yes raftd raftctl
"""

WITH_SYSTEMD = """
apt-get install --yes /packages/1/*.deb
raftctl put greeting hello
systemctl is-enabled raftd
systemctl is-enabled raftd-backup.timer
follower() { echo $(systemctl show --value --property UnitFileState,ActiveState raftd-backup-follow | sort); }
test "$(follower)" = 'disabled inactive'

: a node that crashes is started again
systemctl kill --signal KILL raftd
test "$(raftctl get greeting)" = hello

: an upgrade restarts the service, and keeps its data and its configuration
sed -i 's/{/{ "log-level": "debug",/' /etc/raftd/raftd.json
systemctl reload raftd
echo BACKUP_EVERY=2h >>/etc/raftd/backup.env
before=$(systemctl show --property MainPID raftd)
apt-get install --yes /packages/2/*.deb
test "$(systemctl show --property MainPID raftd)" != "$before"
test "$(raftctl get greeting)" = hello
grep debug /etc/raftd/raftd.json
grep -x BACKUP_EVERY=2h /etc/raftd/backup.env
systemctl is-active raftd-backup.timer

: an upgrade restarts continuous backup only if it is running
test "$(follower)" = 'disabled inactive'
install -d -o raftd -g raftd -m 700 /srv/backups
printf 'RAFTCTL_REPO=/srv/backups\\nBACKUP_INTERVAL=1s\\n' >>/etc/raftd/backup.env
systemctl enable --now raftd-backup-follow
timeout 120 sh -c 'until raftctl status | grep "restorable through"; do sleep 0.5; done'
before=$(systemctl show --property InvocationID raftd-backup-follow)
dpkg --install /packages/2/*.deb
test "$(systemctl show --property InvocationID raftd-backup-follow)" != "$before"
test "$(follower)" = 'active enabled'
systemctl stop raftd-backup-follow
dpkg --install /packages/2/*.deb
test "$(follower)" = 'enabled inactive'
systemctl start raftd-backup-follow

: removal keeps both, too, and the data name the node, also on a machine with another name
apt-get remove --yes raftd
test "$(systemctl is-active raftd)" = inactive
test "$(systemctl is-active raftd-backup.timer)" = inactive
test "$(systemctl is-active raftd-backup-follow)" = inactive
cp /etc/raftd/raftd.json /kept
rm /etc/raftd/raftd.json
hostname another
apt-get install --yes /packages/2/*.deb
test "$(raftctl get greeting)" = hello
cp /kept /etc/raftd/raftd.json
systemctl restart raftd
test "$(raftctl get greeting)" = hello
grep debug /etc/raftd/raftd.json

: a purge leaves nothing
apt-get purge --yes raftd raftctl
test -z "$(find / -xdev -path /packages -prune -o -path /proc -prune -o -name '*raftd*' -print)"
"""


def copy(system: Path, root: Path) -> Path:
    subprocess.run(["cp", "--archive", system, root], check=True)
    return root


def on_three_machines(task: Callable[[pages.Machines], None], system: Path, folder: Path) -> None:
    """db1 to db3, with the packages in root's home."""
    with ExitStack() as stack:
        machines: pages.Machines = {}
        for number in (1, 2, 3):
            root = copy(system, folder / f"db{number}")
            machines[root.name] = stack.enter_context(Machine(root, BRIDGE, f"10.0.0.{number}"))
            machines[root.name].type("cp /packages/1/* . && cp -r /packages/2 new")
        task(machines)


def take_scheduled_backups(machines: pages.Machines) -> None:
    for names, commands in backup_timer.STEPS:
        for name in names.split():
            machines[name].type(commands)


def install_and_purge(system: Path, folder: Path) -> None:
    root = copy(system, folder / "system")
    run_without_systemd(root, WITHOUT_SYSTEMD)
    with Machine(root, BRIDGE, "10.0.0.9") as machine:
        machine.type(WITH_SYSTEMD)


TASKS: dict[str, Callable[[Path, Path], None]] = {
    "install": partial(on_three_machines, pages.install_and_operate),
    "secure": partial(on_three_machines, pages.secure_a_running_cluster),
    "grow": partial(on_three_machines, pages.grow_a_node),
    "backups": partial(on_three_machines, take_scheduled_backups),
    "purge": install_and_purge,
}


if __name__ == "__main__":
    subprocess.run(["ip", "link", "add", BRIDGE, "up", "type", "bridge"], check=True)
    TASKS[sys.argv[1]](Path(sys.argv[2]), Path(sys.argv[3]))
