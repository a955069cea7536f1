"""Follows the pages in docs/operations on three machines that have the packages in root's home."""

import re
import shlex
from collections.abc import Iterable

from testbed import manual
from testbed.node import NodeFailure
from testbed.operations import INSTALLATION, Block, blocks, sections

from . import backup_timer
from .machine import Machine

Machines = dict[str, Machine]

MOST_COMMANDS = 12
MOST_RESTARTS = 1

SECURING = "Secure a running cluster"
LATER_BACKUPS = "Enable backups later"
GROWING = "From one node to a cluster"
ALL_LOST = "All machines are lost"

# WebDAV stands in for the page's S3 server.
DEFINE_REMOTE = """
rclone config create s3 webdav url=http://10.0.0.1:8080
stat --format '%U:%G %a' /etc/raftd/rclone.conf  # root:raftd 640
"""
COUNT_STARTS = """
journalctl --sync
journalctl --output json _SYSTEMD_UNIT=raftd.service | jq -s 'map(._SYSTEMD_INVOCATION_ID) | unique | length'
"""
HAS_DATA = "raftctl health --wait 60s\nraftctl get greeting --stale  # hello"
NEEDS_TOKEN = "raftctl get greeting --token-file /dev/null || echo status $?  # status 77"


def step(heading: str) -> list[Block]:
    """The blocks of one step of the installation."""
    (text,) = re.findall(rf"(?ms)^### {heading}\n(.*?)(?=^### |\Z)", sections("install.md")[INSTALLATION])
    return blocks(text)


def follow(machines: Machines, steps: Iterable[Block]) -> None:
    """Types commands on those of the machines that their first line names. Other blocks apply to all machines."""
    for language, text in steps:
        if language == "json":
            change_settings(machines, text)
        elif language == "ini":
            define_remote(machines)
        else:
            where, _, commands = text.partition("\n")
            assert where.startswith("# on "), f"a block names no machine: {where}"
            assert not re.search(r"\(\)\s*[{(]|\bfunction\b", commands), f"a block defines a function: {commands}"
            for name in re.findall(r"db\d", where) or list(machines):
                if name in machines:
                    machines[name].type(commands)


def follow_page(machines: Machines, page: str, *omitted: str) -> None:
    """Another part of the test must follow the omitted sections."""
    for heading, text in sections(page).items():
        if heading not in omitted:
            follow(machines, blocks(text))
    print(f"{page}: all as it says", flush=True)


def change_settings(machines: Machines, settings: str) -> None:
    """As configuration.md says, on one machine at a time."""
    (restart,) = manual.blocks("docs/operations/configuration.md")
    merge = shlex.quote(". + " + " ".join(settings.splitlines()))
    for machine in machines.values():
        machine.type(f"jq {merge} /etc/raftd/raftd.json >edited && cat edited >/etc/raftd/raftd.json\n{restart}")


def define_remote(machines: Machines) -> None:
    if "db1" in machines:
        machines["db1"].type(backup_timer.SERVE_BUCKET)
    type_on_all(machines, DEFINE_REMOTE)


def type_on_all(machines: Machines, commands: str) -> None:
    for machine in machines.values():
        machine.type(commands)


def different_commands(steps: Iterable[Block]) -> set[str]:
    """Each part of a list or a pipeline is a command, and so is editing a file."""
    found = set()
    for language, text in steps:
        if language != "sh":
            found.add(text)
            continue
        for line in text.splitlines():
            if not line.startswith("#"):
                found |= {part.strip() for part in re.split(r"[;&|`]+|\$\(", line) if part.strip()}
    return found


def install(machines: Machines) -> None:
    """Raises NodeFailure if the installation takes too many commands or restarts."""
    steps = blocks(sections("install.md")[INSTALLATION])
    follow(machines, steps)
    commands = len(different_commands(steps))
    restarts = {name: int(machine.output(COUNT_STARTS)) - 1 for name, machine in machines.items()}
    summary = f"the installation takes {commands} different commands, and these restarts: {restarts}"
    if commands > MOST_COMMANDS or not all(0 <= count <= MOST_RESTARTS for count in restarts.values()):
        raise NodeFailure(f"{summary}; the limits are {MOST_COMMANDS} and {MOST_RESTARTS} for each node")
    # The directory of the package's one-node cluster is not deleted.
    type_on_all(machines, "test -f /var/lib/raftd/before-setup/FORMAT")
    # The unit's sandbox lets the node write this file.
    type_on_all(machines, "grep 'member=true tokens=[1-9]' /etc/raftd/raftd.json.state")
    print(summary, flush=True)


def install_and_operate(machines: Machines) -> None:
    install(machines)
    type_on_all(machines, "apt-get install --yes curl")
    follow_page(machines, "install.md", INSTALLATION)
    follow(machines, blocks(sections("upgrade.md")["Upgrade a cluster"]))
    follow_page(machines, "configuration.md")
    follow_page(machines, "security.md", SECURING)
    # A run between two commands would change what they print.
    type_on_all(machines, "systemctl stop raftd-backup.timer")
    # The page's prune also removes a part of the log, which needs two backups that are newer than that part.
    machines["db1"].type("raftctl backup")
    follow_page(machines, "backup.md", LATER_BACKUPS)
    follow(machines, blocks(sections("runbook.md")[ALL_LOST]))
    type_on_all(machines, "systemctl enable --now raftd-backup-follow")
    follow(machines, step("Readiness"))
    type_on_all(machines, f"{HAS_DATA}\n{NEEDS_TOKEN}")
    lose_the_majority(machines)
    ((_, roll_back),) = blocks(sections("upgrade.md")["Roll back"])
    machines["db3"].type(f"cp -r /packages/1 old\n{roll_back}")


def lose_the_majority(machines: Machines) -> None:
    """Only db3 keeps its disk. All keep the settings of `raftctl setup`."""
    recover = manual.blocks("docs/operations/runbook.md", "bash")[-1].strip()
    type_on_all(machines, "systemctl stop raftd")
    machines["db3"].type(f"{recover} --yes\nsystemctl start raftd\n{HAS_DATA}")
    for name in ("db1", "db2"):
        machines[name].type(f"rm -r /var/lib/raftd/cluster-*\nsystemctl start raftd\n{HAS_DATA}")
    machines["db1"].type("raftctl health --wait 60s  # members=3")
    print("the loss of the majority: all as the runbook says", flush=True)


def secure_a_running_cluster(machines: Machines) -> None:
    """From three nodes without TLS, tokens and backups to a cluster that is ready for production."""
    follow(machines, step("Packages"))
    type_on_all(machines, "apt-get install --yes curl")
    machines["db1"].type("raftctl put greeting hello")
    for name, machine in machines.items():
        settings = f'"cluster-host": "0.0.0.0", "http-host": "0.0.0.0", "advertise-addr": "10.0.0.{name[-1]}:7001"'
        if name != "db1":
            machine.type("systemctl stop raftd && rm -r /var/lib/raftd/cluster-*")
            settings += ', "join": "10.0.0.1:7001"'
        change_settings({name: machine}, f'{{{settings}, "replace-after": "1m"}}')
    change_settings({"db1": machines["db1"]}, '{"join": "10.0.0.2:7001"}')
    follow(machines, step("TLS") + blocks(sections("security.md")[SECURING]))
    follow(machines, step("Backup repository") + blocks(sections("backup.md")[LATER_BACKUPS]) + step("Readiness"))
    type_on_all(machines, f"{HAS_DATA}\n{NEEDS_TOKEN}")
    print("securing a running cluster: all as the pages say", flush=True)


def grow_a_node(machines: Machines) -> None:
    """db1 has data, so it is secured by hand. The others are added with `raftctl setup`."""
    first = {"db1": machines["db1"]}
    others = {name: machine for name, machine in machines.items() if name not in first}
    follow(machines, step("Packages") + step("TLS") + step("Backup repository"))
    machines["db1"].type("apt-get install --yes curl\nraftctl put greeting hello")
    follow(first, blocks(sections("security.md")[SECURING]) + blocks(sections("runbook.md")[GROWING]))
    follow(first, blocks(sections("backup.md")[LATER_BACKUPS]))
    follow(others, step("Cluster"))
    type_on_all(machines, f"{HAS_DATA}\n{NEEDS_TOKEN}")
    follow(machines, step("Readiness"))
    print("growing a node: all as the pages say", flush=True)
