"""etcd with its default settings, except for the largest recommended quota."""

from testbed.client import NoAnswer, NotSent
from testbed.etcd_server import EtcdServer, call
from testbed.node import NodeFailure

from .system import NODES, System

QUOTA_BYTES = 8 << 30
"""No row compacts the history, and large values would fill the default quota."""


class EtcdSystem(System):
    flags: tuple[str, ...] = (f"--quota-backend-bytes={QUOTA_BYTES}",)

    def start(self) -> None:
        members = [EtcdServer(self.folder / f"node{number}", binary=str(self.binary)) for number in range(NODES)]
        for member in members:
            member.start(*self.flags, members=members)
            self.processes.append(member.process)
            self.client_ports.append(member.port)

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
