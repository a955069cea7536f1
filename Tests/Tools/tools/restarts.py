"""Usage: scripts/prove/restarts [--clients N] [--rounds N] [--drain-wait MS] [--untimed]

Three nodes behind the nginx of deploy/nginx.conf, restarted by SIGTERM one after the other while clients read and write
through it. Exit status 1 if a request fails.
"""

import collections
import itertools
import threading
import time

from testbed.client import Client, NoAnswer, NotSent
from testbed.cluster import Cluster
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.timings import add_untimed, election_flags

from tools.proxy.nginx import Nginx

APPEND = b'{"code":"x = 1","output_heap":"heap-1"}'
JSON = {"Content-Type": "application/json"}
ANSWERED = "answered"


class Caller(threading.Thread):
    """A client that reads, writes and appends by turns, one request after the other."""

    def __init__(self, number: int, port: int, stopping: threading.Event):
        super().__init__(daemon=True)
        self.number = number
        self.port = port
        self.stopping = stopping
        self.answers: collections.Counter[str] = collections.Counter()

    def run(self) -> None:
        key = f"/v1/kv/caller-{self.number}"
        with Client(self.port, timeout=60.0) as client:
            for turn in itertools.count():
                if self.stopping.is_set():
                    return
                value = f"{self.number}/{turn}".encode() * 100
                self.ask(client, "PUT", key, value)
                self.ask(client, "GET", key, expected=value)
                self.ask(client, "POST", f"/v1/sessions/caller-{self.number}/entries", APPEND)
                self.ask(client, "DELETE", key)

    def ask(self, client: Client, method: str, path: str, body: bytes = b"", expected: bytes | None = None) -> None:
        try:
            answer = client.request(method, path, body, JSON)
            failure = str(answer.status) if answer.status >= 300 else None
            if failure is None and expected not in (None, answer.body):
                failure = "another value"
        except (NotSent, NoAnswer) as error:
            failure = type(error).__name__
        self.answers[f"{method} {failure}" if failure else ANSWERED] += 1


def main() -> int:
    parser = Arguments(__doc__)
    add_untimed(parser)
    parser.add_argument("--clients", type=int, default=32, metavar="N", help="at once (default: 32)")
    parser.add_argument("--rounds", type=int, default=2, metavar="N", help="how often each node restarts (default: 2)")
    parser.add_argument("--drain-wait", type=int, default=2000, metavar="MS", help="of the nodes (default: 2000)")
    options = parser.parse_args()
    folder = fresh_folder("restarts")
    flags = [f"--drain-wait={options.drain_wait}", *election_flags(options)]
    with Cluster.on_free_ports(Programs.find(), folder, flags) as cluster:
        cluster.start()
        stopping = threading.Event()
        with Nginx(folder, cluster.nodes, is_untimed=options.untimed) as nginx:
            callers = [Caller(number, nginx.port, stopping) for number in range(options.clients)]
            for caller in callers:
                caller.start()
            for node in cluster.nodes * options.rounds:
                time.sleep(1.0)
                node.stop(timeout=30.0)
                nginx.start_node(cluster, node, options.untimed)
            time.sleep(1.0)
            stopping.set()
            for caller in callers:
                caller.join()
    answers = sum((caller.answers for caller in callers), collections.Counter())
    failures = {name: count for name, count in answers.items() if name != ANSWERED}
    print(f"{answers[ANSWERED]} requests answered during {3 * options.rounds} restarts; failed: {failures or 'none'}")
    return conclude(folder, [f"{count} requests failed: {name}" for name, count in failures.items()])


if __name__ == "__main__":
    run(main)
