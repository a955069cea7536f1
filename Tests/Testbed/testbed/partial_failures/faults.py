"""Faults that leave a machine half working. They affect only the namespaces, disks and processes of the given hosts."""

import re
import resource
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from dataclasses import dataclass
from functools import partial
from itertools import combinations
from pathlib import Path
from random import Random

from testbed.links import HUB
from testbed.node import NodeFailure
from testbed.polling import wait_for
from testbed.recorder import Background
from testbed.timings import HANG_SECONDS

from .connections import REQUESTS
from .host import Host

PACKAGES = ("e2fsprogs", "iproute2", "nftables")
MTU = 1420
FREEZE = 'fsfreeze --freeze "$1" && { trap "" PIPE TERM; echo; read -r _; fsfreeze --unfreeze "$1"; }'
"""Thaws when its stdin closes, so also if the test is killed. No signal ends a process that waits for a frozen disk."""


@dataclass(frozen=True)
class Fault:
    description: str
    inject: Callable[[Host, list[Host]], AbstractContextManager[None]]
    """Takes the victim and its peers. The fault lasts for the `with`."""
    drops_packets: bool = False
    """Under load it must drop some, or it has missed its target."""
    needs_ext4: bool = False
    may_exit: bool = False
    """The victim's node may react by exiting."""

    def sound_groups(self, victim: Host, peers: list[Host]) -> list[list[Host]]:
        """All hosts of one of these groups must serve. With a cut link, that is any fully connected majority."""
        if self.inject is not _cut_link:
            return [peers]
        majorities = combinations([victim, *peers], (len(peers) + 1) // 2 + 1)
        return [list(group) for group in majorities if not {victim, peers[0]} <= set(group)]


def phases(seconds: float, is_flapping: bool, random: Random) -> Iterator[tuple[float, float]]:
    """The durations of a fault and of the pause after it, which add up to about `seconds`."""
    while seconds > 0:
        on, off = (min(seconds, random.uniform(1, 8)), random.uniform(0.3, 2)) if is_flapping else (seconds, 0)
        yield on, off
        seconds -= on + off


@contextmanager
def dropping(hosts: list[Host], *matches: str) -> Iterator[None]:
    """Drops the packets between hosts that match an expression of nftables. The recipient does so, because the
    sender's TCP would notice."""

    def on_all(commands: str) -> list[str]:
        with ThreadPoolExecutor(len(hosts)) as pool:
            return list(pool.map(lambda host: host.run("nft", commands), hosts))

    rules = "".join(f"iif != lo ip saddr != {HUB} {match} counter drop; " for match in matches)
    on_all(f"table ip fault {{ chain input {{ type filter hook input priority 0; {rules}}}; }}")
    try:
        yield
    finally:
        for host, table in zip(hosts, on_all("list table ip fault"), strict=True):
            host.dropped_packets += sum(map(int, re.findall(r"packets (\d+)", table)))
        on_all("delete table ip fault")


@contextmanager
def _firewall(
    victim: Host, peers: list[Host], is_incoming: bool, only_new: bool = False, resets: bool = False
) -> Iterator[None]:
    match = f"ip {'daddr' if is_incoming else 'saddr'} {victim.site.host} tcp dport {victim.cluster_port}"
    with dropping([victim, *peers], match + (" tcp flags & (syn | ack) == syn" if only_new else "")):
        if resets:
            _reset(victim, "sport" if is_incoming else "dport")
        yield


def _reset(host: Host, *ends: str) -> None:
    """Resets the connections that have the cluster port at one of these ends."""
    selection = ["-Htn", "state", "established", " or ".join(f"{end} = :{host.cluster_port}" for end in ends)]
    host.run("ss", "--kill", *selection)


def _stall(victim: Host, peers: list[Host], kind: str | None) -> AbstractContextManager[None]:
    """The victim's connections of one kind lose all packets, or else any one does. New connections work."""
    what = f"a {kind or 'peer'} connection of {victim.site.host}"
    dialers = wait_for(what, lambda: victim.connections.established(victim.cluster_port, kind), HANG_SECONDS, pause=0.2)
    # The kernel chooses ports at random.
    chosen = dialers if kind else [min(dialers, key=lambda dialer: dialer[1])]
    matches = [f"ip {end}addr {address} tcp {end}port {port}" for address, port in chosen for end in "sd"]
    return dropping([victim, *peers], *matches)


def _drop_large_packets(victim: Host, peers: list[Host]) -> AbstractContextManager[None]:
    return dropping([victim, *peers], *(f"ip {end}addr {victim.site.host} meta length > {MTU}" for end in "sd"))


def _cut_link(victim: Host, peers: list[Host]) -> AbstractContextManager[None]:
    """To the first peer."""
    ends = [victim, peers[0]]
    return dropping(ends, *(f"ip saddr {host.site.host}" for host in ends))


def _own_ext4(host: Host) -> Path:
    """Any other folder is part of a file system that others use."""
    if host.disk.image is None or not host.disk.path.is_mount():
        raise NodeFailure(f"{host.disk.path} is not a mounted image")
    return host.disk.path


@contextmanager
def _hang_disk(victim: Host, _: list[Host]) -> Iterator[None]:
    # Not one of `children`, since it must outlive the test.
    command = ["sh", "-c", FREEZE, "sh", str(_own_ext4(victim))]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, process_group=0) as freezer:
        if freezer.stdout is None or not freezer.stdout.readline():
            raise NodeFailure(f"{victim.disk.path} cannot be frozen")
        yield


@contextmanager
def _make_read_only(victim: Host, _: list[Host]) -> Iterator[None]:
    """Linux cannot remount a file system with open files read-only. So those become immutable (EPERM), and all that
    is opened later is on a read-only mount (EROFS)."""
    disk = _own_ext4(victim)
    try:
        subprocess.run(["chattr", "-R", "+i", disk], check=True)
        with _mounted(victim, "-o", "bind,ro", victim.bound_at or disk):
            yield
    finally:
        # Folders last, so that no file is renamed meanwhile.
        subprocess.run(["chattr", "-i", *sorted(disk.rglob("*"), reverse=True), disk], check=True)


def _mount_over(victim: Host, _: list[Host]) -> AbstractContextManager[None]:
    return _mounted(victim, "-t", "tmpfs", "-o", f"size={victim.disk.mebibytes}m,mode=700", "tmpfs")


@contextmanager
def _mounted(host: Host, *source: str | Path) -> Iterator[None]:
    path = host.bound_at or host.disk.path
    host.run("mount", *source, path)
    try:
        yield
    finally:
        host.run("umount", "--lazy", path)


@contextmanager
def _exhaust_descriptors(victim: Host, _: list[Host], resets: bool = False) -> Iterator[None]:
    """Closing a descriptor does not help, but a restart does."""

    def set_limits(limits: tuple[int, int]) -> None:
        if process and process.poll() is None:
            with suppress(ProcessLookupError):
                resource.prlimit(process.pid, resource.RLIMIT_NOFILE, limits)

    process = victim.process()
    with ExitStack() as stack:
        if process and process.poll() is None:
            soft, hard = resource.prlimit(process.pid, resource.RLIMIT_NOFILE)
            stack.callback(set_limits, (soft, hard))
            set_limits((3, hard))
        if resets:
            _reset(victim, "sport", "dport")
        yield


@contextmanager
def _starve(victim: Host, _: list[Host]) -> Iterator[None]:
    """The process runs for 10 ms in 100. Unlike a CPU quota, that also slows a node under light load."""

    def pause() -> None:
        if process := victim.process():
            process.send_signal(signal.SIGSTOP)
            time.sleep(0.09)
            process.send_signal(signal.SIGCONT)

    with Background().repeating(pause, pause=0.01):
        yield


def _firewalls(direction: str) -> dict[str, Fault]:
    inject = partial(_firewall, is_incoming=direction == "incoming")
    new = f"new {direction} connections are dropped"
    return {
        f"{direction}_all": Fault(f"all {direction} connections are dropped", inject, drops_packets=True),
        f"{direction}_new": Fault(new, partial(inject, only_new=True)),
        f"{direction}_reset": Fault(
            f"{new}, after a reset", partial(inject, only_new=True, resets=True), drops_packets=True
        ),
    }


FAULTS = {
    **_firewalls("incoming"),
    **_firewalls("outgoing"),
    **{
        f"stalled_{kind}": Fault(f"the {kind} connections stall", partial(_stall, kind=kind), drops_packets=True)
        for kind in REQUESTS
    },
    "mtu": Fault("large packets are dropped", _drop_large_packets, drops_packets=True),
    "cut_link": Fault("one link is cut", _cut_link, drops_packets=True),
    "disk_hangs": Fault("the disk hangs", _hang_disk, needs_ext4=True),
    "disk_read_only": Fault("the disk is read-only", _make_read_only, needs_ext4=True, may_exit=True),
    "disk_mounted_over": Fault("the disk is mounted over", _mount_over, may_exit=True),
    "descriptors": Fault("file descriptors run out", _exhaust_descriptors, may_exit=True),
    "descriptors_reset": Fault(
        "file descriptors run out, after a reset", partial(_exhaust_descriptors, resets=True), may_exit=True
    ),
    "cpu": Fault("the process gets a tenth of a core", _starve),
}
ANY_STALL = Fault("one connection stalls", partial(_stall, kind=None))
"""For connections with TLS, whose kind is not visible."""
