"""Clients that write continuously, and whose history `raftsim check-history` judges."""

import random
import subprocess
import threading
import time
from collections import Counter
from dataclasses import replace
from functools import partial

from testbed.client import Access, Client, NoAnswer, NotSent
from testbed.cluster import Cluster
from testbed.comparison import compare_contents
from testbed.node import Node
from testbed.programs import find_simulator
from testbed.recorder import Recorder

from .answers import WrongAnswer, result_of
from .history import REFUSED, UNKNOWN, History, now
from .requests import Request, get, list_of, put

KEYS_PER_CLIENT = 25
SHARE_OF_READS = 0.1
SHARE_OF_MOVES = 0.05
TIMEOUT_SECONDS = 30.0


class Load(Recorder):
    """Each client is a thread that writes and reads its own keys through random nodes, one request at a time."""

    def __init__(self, cluster: Cluster, nodes: list[Node], clients: int, rate: float, seed: int, padding: int = 0):
        """`rate` is in requests per second, of all clients together. `padding` bytes are added to each value."""
        super().__init__(*(partial(self._run, number) for number in range(clients)))
        self.failures: Counter[str] = Counter()
        """Requests that were rejected or whose outcome is unknown, by error code or reason."""
        self._access = Access()
        self._accesses: dict[int, Access] = {}
        self._cluster = cluster
        self._nodes = nodes
        self._interval = clients / rate
        self._padding = "." * padding
        self._dice = [random.Random(f"{seed}/{number}") for number in range(clients)]
        self._simulator = find_simulator()
        self._history = History(cluster.data / "history.jsonl")
        self._violations: list[str] = []
        self._written_at: dict[int, float] = {}
        self._longest_gap = 0.0
        self._lock = threading.Lock()

    @property
    def reads(self) -> int:
        return self._history.outcomes["get: ok"] + self._history.outcomes["get: absent"]

    @property
    def summary(self) -> str:
        unknown, refused = (self._history.outcomes[f"put: {outcome}"] for outcome in ("unknown", "refused"))
        return f"{len(self.acknowledged)} writes acknowledged, {unknown} unknown, {refused} rejected"

    def start(self) -> None:
        self._written_at.clear()
        super().start()

    def use(self, access: Access) -> None:
        """Returns once no request with the previous access is in flight."""
        self._access = access
        self._cluster.wait_for("the clients' new access", lambda: set(self._accesses.copy().values()) <= {access})

    def take_longest_gap(self) -> float:
        """The longest time that a client had no write acknowledged since the last call, including the present one."""
        with self._lock:
            longest = max([self._longest_gap, *(time.monotonic() - then for then in self._written_at.values())])
            self._longest_gap = 0.0
        return longest

    def verify(self) -> list[str]:
        """The violations. Call it without load: the history must explain the state of every running node."""
        nodes = self._cluster.running
        self._cluster.wait_caught_up(nodes)
        compare_contents(nodes)
        # A node that has caught up must serve from its own state what a linearizable read would.
        everything = list_of("", None, 1000)
        with nodes[0].client(nodes[0].client_port, TIMEOUT_SECONDS) as client:
            stale = replace(everything, path=f"{everything.path}&consistency=stale")
            if not self._send(len(self._dice), client, stale):
                self._violations.append(f"{nodes[0].node_id} does not list its keys")
        self._history.flush()
        check = subprocess.run([self._simulator, "check-history", self._history.path], capture_output=True, text=True)
        violations, self._violations = self._violations, []
        return violations + ([f"{self._history.path}: {check.stdout}{check.stderr}"] if check.returncode else [])

    def _run(self, number: int) -> None:
        dice = self._dice[number]
        client = self._connect(dice)
        due = time.monotonic()
        while not self.stopping.wait(max(0, due - time.monotonic())):
            key = f"client{number}/{dice.randrange(KEYS_PER_CLIENT)}"
            request = get(key) if dice.random() < SHARE_OF_READS else put(key, f"{number}.{now()}{self._padding}")
            client.access = self._accesses[number] = self._access
            is_done = self._send(number, client, request)
            if not is_done or dice.random() < SHARE_OF_MOVES:
                client.close()
                client = self._connect(dice)
            due = max(due + self._interval, time.monotonic() - 1) if is_done else time.monotonic() + 0.01
        client.close()

    def _connect(self, dice: random.Random) -> Client:
        node = dice.choice(self._nodes)
        return Client(node.client_port, TIMEOUT_SECONDS, node.site.host)

    def _send(self, number: int, client: Client, request: Request) -> bool:
        """Records the request. Returns whether it succeeded."""
        start = now()
        try:
            response = client.request(request.method, request.path, request.body or None)
            result = result_of(request.operation, response)
            reason = response.code if response.status >= 500 else ""
        except (NotSent, NoAnswer, WrongAnswer) as error:
            result = REFUSED if isinstance(error, NotSent) else UNKNOWN
            reason = str(error)
            if isinstance(error, WrongAnswer):
                self._violations.append(reason)
        with self._lock:
            self._history.add(number, f"port {client.port}", start, request.operation, result)
            if reason:
                # Replaced rather than changed, so that a reader needs no lock.
                self.failures = self.failures + Counter([reason])
            elif request.is_write:
                moment = self.record(request.path, start / 1e6).ended
                self._longest_gap = max(self._longest_gap, moment - self._written_at.get(number, moment))
                self._written_at[number] = moment
        return not reason
