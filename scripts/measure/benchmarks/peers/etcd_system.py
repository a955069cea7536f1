"""etcd with its default settings, except for the largest recommended quota."""

from testbed import children
from testbed.client import NoAnswer, NotSent
from testbed.etcd_server import call
from testbed.node import NodeFailure
from testbed.ports import LOOPBACK, free_ports

from .system import NODES, System

QUOTA_BYTES = 8 << 30
"""No row compacts the history, and large values would fill the default quota."""


class EtcdSystem(System):
    def start(self) -> None:
        self.client_ports = free_ports(NODES)
        peer_urls = {f"node{number}": f"http://{LOOPBACK}:{port}" for number, port in enumerate(free_ports(NODES))}
        for name, port in zip(peer_urls, self.client_ports, strict=True):
            settings = {
                "name": name,
                "data-dir": self.folder / name,
                "listen-client-urls": f"http://{LOOPBACK}:{port}",
                "advertise-client-urls": f"http://{LOOPBACK}:{port}",
                "listen-peer-urls": peer_urls[name],
                "initial-advertise-peer-urls": peer_urls[name],
                "initial-cluster": ",".join(map("=".join, peer_urls.items())),
                "quota-backend-bytes": QUOTA_BYTES,
            }
            flags = [f"--{flag}={value}" for flag, value in settings.items()]
            self.processes.append(children.start([self.binary, *flags], self.folder / f"{name}.log"))

    def find_leader(self) -> int | None:
        try:
            statuses = [call(port, "maintenance/status") for port in self.client_ports]
        except (NodeFailure, NotSent, NoAnswer):
            return None
        members = [status["header"]["member_id"] for status in statuses]
        leader = statuses[0].get("leader")
        is_agreed = all(status.get("leader") == leader for status in statuses)
        return members.index(leader) if is_agreed and leader in members else None

    def snapshot_indexes(self) -> list[int]:
        # A snapshot is named TERM-INDEX.snap, in hexadecimal.
        files = [(self.folder / f"node{number}").glob("member/snap/*.snap") for number in range(NODES)]
        return [max((int(file.stem.partition("-")[2], 16) for file in each), default=0) for each in files]
