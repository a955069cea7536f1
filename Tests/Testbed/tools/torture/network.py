"""The network of the nodes: a namespace for each, or loopback for all."""

import os
import subprocess
import sys
from collections.abc import Set

from testbed import children, links
from testbed.node import Site
from testbed.packages import require_debian
from testbed.ports import LOOPBACK

HUB = "10.77.0.1"
MARK = "RAFTD_TORTURE_SECLUDED"
ROOT, USER = "root", "user"


def _ip(*words: str) -> None:
    subprocess.run(["ip", *words], check=True)


def seclude() -> None:
    """Starts this script anew in a network and with mounts of its own, if the machine allows: nothing outside is
    touched, and the kernel takes all of it back when the last process in it ends, however it ends."""
    if MARK in os.environ:
        return
    require_debian("e2fsprogs", "iproute2")
    whose = ROOT if os.geteuid() == 0 else USER
    command = ["unshare", "--net", "--mount", *(["--user", "--map-root-user"] if whose == USER else [])]
    tried = subprocess.run(
        [*command, "sh", "-c", "ip link set lo up && ip link add probe type bridge"],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        check=False,
    )
    if tried.returncode == 0:
        os.environ[MARK] = whose
        os.execvp(command[0], [*command, sys.executable, *sys.orig_argv[1:]])


def has_network() -> bool:
    return MARK in os.environ


def has_disks() -> bool:
    """True when file systems in files can be mounted."""
    return os.environ.get(MARK) == ROOT


class LoopbackNetwork:
    """All that can be cut is what goes through the proxy."""

    def __init__(self, ids: list[str], ports: list[int]):
        self.proxy_ports = dict(zip(ids, ports, strict=True))

    def __enter__(self) -> "LoopbackNetwork":
        return self

    def __exit__(self, *_: object) -> None:
        pass

    def sites(self) -> list[Site]:
        return [Site(peer_address=f"{LOOPBACK}:{port}") for port in self.proxy_ports.values()]

    def listener(self, node_id: str) -> tuple[str, int]:
        """The address at which the proxy stands in for a node."""
        return LOOPBACK, self.proxy_ports[node_id]

    def source(self, _: str) -> str | None:
        """The address from which the proxy speaks for a node, if it has one of its own."""
        return None


class SecludedNetwork:
    """A namespace for each node, with a cable to a bridge in the script's own, where the proxy and the clients are.
    For each node the bridge has one more address, which stands for the node: the others dial it, and are dialled from
    it. So a route in a namespace that swallows all that goes there keeps one node from saying anything to one other."""

    PORT = 7001

    def __init__(self, ids: list[str]):
        self.ids = ids
        self.holders: dict[str, children.Child] = {}
        self.swallowed: set[tuple[str, str]] = set()
        self.unplugged: set[str] = set()

    def __enter__(self) -> "SecludedNetwork":
        _ip("link", "set", "lo", "up")
        _ip("link", "add", "hub", "type", "bridge")
        _ip("address", "add", f"{HUB}/16", "dev", "hub")
        _ip("link", "set", "hub", "up")
        for number, node_id in enumerate(self.ids, 1):
            _ip("address", "add", f"{self.source(node_id)}/32", "dev", "hub")
            self._lay_cable(number, node_id)
        return self

    def _lay_cable(self, number: int, node_id: str) -> None:
        command = ["sh", "-c", "echo; exec sleep infinity"]
        holder = children.start(command, launcher=["unshare", "--net"], stdout=subprocess.PIPE)
        assert holder.stdout
        self.holders[node_id] = holder
        # Now it is in its namespace.
        holder.stdout.readline()
        _ip("link", "add", f"cable{number}", "type", "veth", "peer", "name", "eth0", "netns", str(holder.pid))
        _ip("link", "set", f"cable{number}", "master", "hub", "up")
        self._inside(node_id, "link", "set", "lo", "up")
        self._inside(node_id, "address", "add", f"{self._host(node_id)}/16", "dev", "eth0")
        self._inside(node_id, "link", "set", "eth0", "up")

    def __exit__(self, *_: object) -> None:
        children.kill(*self.holders.values())

    def _number(self, node_id: str) -> int:
        return self.ids.index(node_id) + 1

    def _host(self, node_id: str) -> str:
        return f"10.77.1.{self._number(node_id)}"

    def _enter(self, node_id: str) -> tuple[str, ...]:
        return "nsenter", f"--net=/proc/{self.holders[node_id].pid}/ns/net", "--"

    def _inside(self, node_id: str, *words: str) -> None:
        subprocess.run([*self._enter(node_id), "ip", *words], check=True)

    def sites(self) -> list[Site]:
        return [
            Site(self._host(node_id), f"{self.source(node_id)}:{self.PORT}", self._enter(node_id))
            for node_id in self.ids
        ]

    def listener(self, node_id: str) -> tuple[str, int]:
        return self.source(node_id), self.PORT

    def source(self, node_id: str) -> str:
        return f"10.77.2.{self._number(node_id)}"

    def set(self, swallowed: set[tuple[str, str]], unplugged: set[str]) -> None:
        """`swallowed`: pairs of a node and one that hears nothing of it; `unplugged`: nodes without a cable, also to
        clients."""
        for sender, recipient in swallowed - self.swallowed:
            self._inside(sender, "route", "add", "blackhole", self.source(recipient))
        for sender, recipient in self.swallowed - swallowed:
            self._inside(sender, "route", "delete", "blackhole", self.source(recipient))
        self._unplug(unplugged)
        self.swallowed, self.unplugged = set(swallowed), set(unplugged)

    def _unplug(self, unplugged: Set[str]) -> None:
        for node_id in unplugged - self.unplugged:
            _ip("link", "set", f"cable{self._number(node_id)}", "down")
        for node_id in self.unplugged - unplugged:
            _ip("link", "set", f"cable{self._number(node_id)}", "up")


class SlowNetwork(SecludedNetwork):
    """The same addresses on slow links. A packet crosses its link on the way to the proxy, which acknowledges it
    immediately: so messages take the whole round trip, but TCP sees half of it."""

    def __init__(self, ids: list[str], link: links.Link):
        super().__init__(ids)
        self._link = link
        self._network = links.Network(len(ids))

    def __enter__(self) -> "SlowNetwork":
        self._network.__enter__()
        self._network.set_all(self._link)
        for node_id in self.ids:
            _ip("address", "add", f"{self.source(node_id)}/32", "dev", "lo")
        return self

    def __exit__(self, *_: object) -> None:
        self._network.__exit__()

    def _site(self, node_id: str) -> Site:
        return self._network.sites[self.ids.index(node_id)]

    def _enter(self, node_id: str) -> tuple[str, ...]:
        return self._site(node_id).launcher

    def _unplug(self, unplugged: Set[str]) -> None:
        self._network.isolate(*map(self._site, unplugged))


Network = LoopbackNetwork | SecludedNetwork


def network(ids: list[str], has_namespaces: bool, ports: list[int], link: links.Link | None) -> Network:
    """`ports`: on loopback, where the proxy stands in for the nodes; members know each other by them, so they must
    stay."""
    if link is not None:
        return SlowNetwork(ids, link)
    return SecludedNetwork(ids) if has_namespaces else LoopbackNetwork(ids, ports)
