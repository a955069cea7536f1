"""raftd with its default settings."""

from testbed.cluster import Cluster
from testbed.programs import Programs

from .system import System


class RaftdSystem(System):
    flags: tuple[str, ...] = ()

    def start(self) -> None:
        programs = Programs(self.binary, self.binary.with_name("raftctl"))
        self.cluster = Cluster.on_free_ports(programs, self.folder, list(self.flags))
        for node in self.cluster.nodes:
            node.start()
            self.processes.append(node.process)
            self.client_ports.append(node.client_port)

    def find_leader(self) -> int | None:
        if not all(node.is_ready for node in self.cluster.nodes):
            return None
        return self.cluster.nodes.index(self.cluster.wait_leader())

    def snapshot_indexes(self) -> list[int]:
        return [node.get("/raft/status").json()["snapshot_index"] for node in self.cluster.nodes]
