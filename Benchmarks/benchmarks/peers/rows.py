"""The workloads that are compared."""

from dataclasses import dataclass, replace

from benchmarks.loadgen.driver import Load

ALL_SYSTEMS = ("raftd", "etcd", "nats")
ETCD_API_SYSTEMS = ("raftd", "etcd")
PEER_PROTOCOLS = {"etcd": "grpc", "nats": "nats"}
SMALL_HISTORY = "history-64"
"""raftd with a history of at most 64 MiB."""


@dataclass(frozen=True)
class Row:
    load: Load
    """As raftd gets it."""
    systems: tuple[str, ...]
    """Those that have the operation."""
    uses_all_nodes: bool = False
    """Connections are spread over the three nodes, instead of all going to the leader."""
    crosses_snapshots: bool = False
    """Each system gets the same, large number of requests, and every node must take a snapshot meanwhile."""

    def load_for(self, system: str) -> Load:
        """A peer gets the same requests in its own protocol."""
        return replace(self.load, protocol=PEER_PROTOCOLS.get(system, self.load.protocol))


ROWS = {
    "put-1": Row(Load("grpc", "put", 1, 1, keys=100_000), ALL_SYSTEMS),
    "put-64": Row(Load("grpc", "put", 8, 8, keys=100_000), ALL_SYSTEMS),
    "put-1000": Row(Load("grpc", "put", 20, 50, keys=1_000_000), ALL_SYSTEMS),
    "update-1k": Row(Load("grpc", "update", 21, 24, value_bytes=1024), ETCD_API_SYSTEMS, uses_all_nodes=True),
    "update-8k": Row(Load("grpc", "update", 21, 6, value_bytes=8192), ETCD_API_SYSTEMS, uses_all_nodes=True),
    "get-1": Row(Load("grpc", "get", 1, 1, keys=2000), ETCD_API_SYSTEMS),
    "get-1000": Row(Load("grpc", "get", 20, 50, keys=2000), ETCD_API_SYSTEMS),
    "rest-put-64": Row(Load("rest", "put", 64, 1, keys=100_000), ALL_SYSTEMS),
    "append-64": Row(Load("rest", "append", 64, 1), ("raftd", "nats")),
    "keyed-append-64": Row(Load("rest", "keyed-append", 64, 1), ("raftd",)),
    "put-1000-long": Row(
        Load("grpc", "put", 20, 50, keys=100_000), (*ALL_SYSTEMS, SMALL_HISTORY), crosses_snapshots=True
    ),
}
