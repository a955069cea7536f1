"""raftd with its default settings."""

from testbed.cluster import Cluster
from testbed.programs import Programs

from .system import System


class RaftdSystem(System):
    def start(self) -> None:
        self._cluster = Cluster.on_free_ports(Programs(self.binary, self.binary.with_name("raftctl")), self.folder)
        for node in self._cluster.nodes:
            node.start()
            self.processes.append(node.process)
            self.client_ports.append(node.client_port)

    def find_leader(self) -> int | None:
        if not all(node.is_ready for node in self._cluster.nodes):
            return None
        self._cluster.wait_upgraded()
        return self._cluster.nodes.index(self._cluster.wait_leader())

    def snapshot_indexes(self) -> list[int]:
        return [node.get("/raft/status").json()["snapshot_index"] for node in self._cluster.nodes]
