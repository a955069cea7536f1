"""The other end of load.py, which answers each line of JSON with one."""

import json
import sys
from pathlib import Path
from select import select
from subprocess import PIPE

from testbed import children
from testbed.cluster import Cluster
from testbed.node import NodeFailure

CLIENTS = 40
ANSWER_SECONDS = 300.0


class ClientsProcess:
    """Its methods raise NodeFailure when the process has ended, is silent, or reports a violation."""

    def __init__(self, cluster: Cluster, histories: Path, rate: float, seed: str, log: Path):
        places = [(node.node_id, node.site.host, node.client_port) for node in cluster.nodes]
        document = {"places": places, "folder": str(histories), "clients": CLIENTS, "rate": rate, "seed": seed}
        command = [sys.executable, "-Pm", "tools.torture.load", json.dumps(document)]
        self._log = log
        self._process = children.start(command, log, stdin=PIPE, stdout=PIPE)
        assert self._process.stdin and self._process.stdout
        self._orders, self._answers = self._process.stdin, self._process.stdout

    def close(self) -> None:
        children.kill(self._process)

    def begin(self, epoch: int) -> None:
        self._ask({"epoch": epoch})

    def finish(self) -> dict:
        """Ends the epoch. Returns its counts."""
        return self._ask({"finish": True})

    def check(self) -> None:
        """Reads what it has said unasked."""
        if select([self._answers], [], [], 0)[0]:
            self._hear()

    def _ask(self, order: dict) -> dict:
        self.check()
        try:
            self._orders.write(json.dumps(order).encode() + b"\n")
            self._orders.flush()
        except OSError as error:
            raise NodeFailure(f"the clients' process is gone: {error}; see {self._log}") from None
        return self._hear()

    def _hear(self) -> dict:
        if not select([self._answers], [], [], ANSWER_SECONDS)[0]:
            raise NodeFailure(f"the clients' process does not answer within {ANSWER_SECONDS:.0f} s")
        line = self._answers.readline()
        if not line:
            raise NodeFailure(f"the clients' process ended; see {self._log}")
        document = json.loads(line)
        if "violation" in document:
            raise NodeFailure(document["violation"])
        return document
