"""The other end of load.py."""

from pathlib import Path

from testbed.cluster import Cluster

from .helper import Helper

CLIENTS = 40


class ClientsProcess(Helper):
    def __init__(self, cluster: Cluster, histories: Path, rate: float, seed: str, log: Path):
        places = [(node.node_id, node.site.host, node.client_port) for node in cluster.nodes]
        document = {"places": places, "folder": str(histories), "clients": CLIENTS, "rate": rate, "seed": seed}
        super().__init__("load.py", document, log)

    def __enter__(self) -> "ClientsProcess":
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    def begin(self, epoch: int) -> None:
        self.ask({"epoch": epoch})

    def finish(self) -> dict:
        """Ends the epoch. Returns its counts."""
        return self.ask({"finish": True})
