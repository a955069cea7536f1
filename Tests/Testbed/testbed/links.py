"""Hosts in network namespaces, joined by slow links.

The links carry IP packets (relay.c), so slow start, shared queues and retransmissions are those of the kernel's TCP.
No namespace has a route to the outside."""

import argparse
import ctypes
import math
import mmap
import os
import shutil
import subprocess
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass
from itertools import combinations, permutations
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from . import children
from .cluster import Cluster
from .namespaces import DEVICE, Namespace, obstacle
from .node import Site
from .programs import Programs

HUB = "10.77.0.1"
"""The address of the clients, which are next to every host."""
CLUSTER_PORT, CLIENT_PORT = 7000, 8000
"""Of every host."""
MIN_QUEUE_MS = 20.0
RELAY_NICENESS = -15
"""The relay needs little CPU time, but TCP takes a late packet for congestion."""


@dataclass(frozen=True)
class Link:
    """Each direction has these properties. The default is an ideal link."""

    rtt_ms: float = 0
    mbit: float = 0
    """Per second, including the headers of IP and TCP. 0 is unlimited."""
    loss_percent: float = 0
    jitter_ms: float = 0
    """A packet is delayed by up to this much more, and never overtakes another."""
    queue_ms: float | None = None
    """A packet that would wait longer is dropped. The default is one round trip, at least MIN_QUEUE_MS."""

    def wire_seconds(self, size: int) -> float:
        """The time that `size` bytes take at its rate, without headers."""
        return size * 8 / (self.mbit * 1e6)

    def __str__(self) -> str:
        parts = [
            f"{self.rtt_ms:g} ms",
            self.mbit and f"{self.mbit:g} Mbit/s",
            self.loss_percent and f"{self.loss_percent:g} % loss",
            self.jitter_ms and f"{self.jitter_ms:g} ms jitter",
        ]
        return ", ".join(part for part in parts if part)


def parse_link(text: str) -> Link:
    """The value of an option --links RTT,MBIT."""
    try:
        rtt_ms, mbit = map(float, text.split(","))
    except ValueError:
        raise argparse.ArgumentTypeError(f"{text} is not two numbers, such as 30,50") from None
    if not (0 <= rtt_ms < math.inf and 0 < mbit < math.inf):
        raise argparse.ArgumentTypeError(f"{text} needs a round trip of 0 or more, and a positive rate")
    if reason := obstacle():
        raise argparse.ArgumentTypeError(reason)
    return Link(rtt_ms, mbit)


class _SharedLink(ctypes.Structure):
    """One direction. Must match `Link` in relay.c."""

    _fields_ = [
        ("delay_ns", ctypes.c_int64),
        ("jitter_ns", ctypes.c_int64),
        ("queue_ns", ctypes.c_int64),
        ("bits_per_second", ctypes.c_int64),
        ("loss_per_million", ctypes.c_int64),
        ("is_cut", ctypes.c_int64),
        ("is_held", ctypes.c_int64),
        ("sent_bytes", ctypes.c_int64),
        ("max_lateness_ns", ctypes.c_int64),
    ]


class Network:
    """Up to 15 hosts, at first with ideal links. Inside a `with`, the calling thread is in the clients' namespace, and
    so are the threads and processes that it starts. Needs iproute2; `namespaces.obstacle` checks the rest."""

    def __init__(self, count: int):
        self._count = count
        self.sites: list[Site] = []

    def __enter__(self) -> "Network":
        with ExitStack() as stack:
            namespaces = [stack.enter_context(closing(Namespace())) for _ in range(self._count + 1)]
            self._namespaces = namespaces
            hub, *hosts = namespaces
            # Large packets keep the clients' traffic cheap for the relay.
            device = ["link set lo up", f"link set {DEVICE} mtu 60000 txqueuelen 20000 up"]
            hub.configure(*device, f"address add {HUB}/16 dev {DEVICE}")
            self.sites = [Site(f"10.77.1.{n}", launcher=host.launcher) for n, host in enumerate(hosts, 1)]
            for host, site in zip(hosts, self.sites, strict=True):
                host.configure(
                    *device,
                    f"address add {site.host}/32 dev {DEVICE}",
                    f"route add {HUB} dev {DEVICE}",
                    f"route add 10.77.0.0/16 dev {DEVICE} mtu 1500 congctl cubic",
                )
            self._start_relay([namespace.device for namespace in namespaces], stack)
            stack.enter_context(hub.entered())
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()

    def cluster(
        self, programs: Programs, data: Path, flags: list[str] | None = None, has_tls: bool = False, **more: Any
    ) -> Cluster:
        """A node on each host, not started. `has_tls` concerns the cluster port."""
        flags = list(flags or [])
        if has_tls:
            data.mkdir(parents=True, exist_ok=True)
            subprocess.run([programs.raftctl, "cert", "new", data / "ca.pem"], capture_output=True, check=True)
            flags.append(f"--cluster-ca={data / 'ca.pem'}")
        cluster_ports, client_ports = [CLUSTER_PORT] * self._count, [CLIENT_PORT] * self._count
        cluster = Cluster(programs, data, cluster_ports, client_ports, flags, sites=self.sites, **more)
        cluster.poll_seconds = 0.1
        return cluster

    def namespace(self, site: Site) -> Namespace:
        return self._namespaces[_number(site)]

    def set(self, one: Site, other: Site, link: Link) -> None:
        """Both directions. Packets on their way keep their times."""
        self.set_one_way(one, other, link)
        self.set_one_way(other, one, link)

    def set_one_way(self, sender: Site, recipient: Site, link: Link, is_held: bool = False) -> None:
        """While the direction is held, connections open, but the sender's bytes and resets wait on the link."""
        queue_ms = max(link.rtt_ms, MIN_QUEUE_MS) if link.queue_ms is None else link.queue_ms
        shared = self._table[_number(sender)][_number(recipient)]
        shared.delay_ns = round(link.rtt_ms / 2 * 1e6)
        shared.jitter_ns = round(link.jitter_ms * 1e6)
        shared.queue_ns = round(queue_ms * 1e6)
        shared.bits_per_second = round(link.mbit * 1e6)
        shared.loss_per_million = round(link.loss_percent * 1e4)
        shared.is_held = is_held

    def set_all(self, link: Link) -> None:
        for one, other in combinations(self.sites, 2):
            self.set(one, other, link)

    def set_around(self, site: Site, link: Link) -> None:
        """The links between one host and each of the others."""
        for other in self.sites:
            if other.host != site.host:
                self.set(site, other, link)

    def isolate(self, *sites: Site) -> None:
        """Drops all packets from and to these hosts, also those of clients, and reconnects all other hosts."""
        isolated = set(map(_number, sites))
        for sender, recipient in permutations(range(self._count + 1), 2):
            self._table[sender][recipient].is_cut = sender in isolated or recipient in isolated

    def cut(self, one: Site, other: Site) -> None:
        """Drops all packets between two hosts, until the next call of `isolate`."""
        self.cut_one_way(one, other)
        self.cut_one_way(other, one)

    def cut_one_way(self, sender: Site, recipient: Site) -> None:
        self._table[_number(sender)][_number(recipient)].is_cut = True

    def received_bytes(self, site: Site) -> int:
        """Of the IP packets that the other hosts have sent to one, without those that were dropped."""
        return sum(self.sent_bytes(sender, site) for sender in self.sites)

    def sent_bytes(self, sender: Site, recipient: Site) -> int:
        """The part of `received_bytes` that comes from one host."""
        return self._table[_number(sender)][_number(recipient)].sent_bytes

    @property
    def max_lateness_ms(self) -> float:
        """The longest that the machine's load has held up a packet."""
        return max(shared.max_lateness_ns for row in self._table for shared in row) / 1e6

    def _start_relay(self, devices: list[int], stack: ExitStack) -> None:
        table_type = _SharedLink * len(devices) * len(devices)
        with open(os.memfd_create("links"), "r+b") as table, TemporaryDirectory(prefix="raftd-relay-") as folder:
            table.truncate(ctypes.sizeof(table_type))
            self._table = table_type.from_buffer(mmap.mmap(table.fileno(), 0))
            # The mapping is closed with the last reference to it.
            stack.callback(delattr, self, "_table")
            files = [table.fileno(), *devices]
            command = [_compile_relay(Path(folder)), *map(str, files)]
            relay = children.start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, pass_fds=files)
            stack.enter_context(relay)
            stack.callback(children.kill, relay)
            # Its binary must remain until it runs.
            if relay.stdout is None or not relay.stdout.readline():
                raise OSError(f"the relay exited with status {relay.wait()}")
        with suppress(PermissionError):
            os.setpriority(os.PRIO_PROCESS, relay.pid, RELAY_NICENESS)


def _number(site: Site) -> int:
    return int(site.host.rpartition(".")[2])


def _compile_relay(folder: Path) -> str:
    binary = str(folder / "relay")
    flags = ["-std=c17", "-D_GNU_SOURCE", "-O2", "-Wall", "-Wextra", "-Werror"]
    subprocess.run(
        [shutil.which("cc") or "clang", *flags, "-o", binary, Path(__file__).with_name("relay.c")], check=True
    )
    return binary
