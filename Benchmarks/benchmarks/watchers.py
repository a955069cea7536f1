"""Usage: scripts/measure watchers [--watchers N] [--seconds S]

Puts of one client at the leader of three nodes, one after the other: without watchers, with N that each watch another
prefix, and with N that all watch the one that is written to. Tells the puts a second, the slowest hundredth of them,
the events that came, and who led before and after.
"""

import multiprocessing
import resource
import selectors
import shutil
import socket
import time
from multiprocessing.connection import Connection

from testbed.client import Client
from testbed.cluster import Cluster
from testbed.figures import percentile, table
from testbed.ports import LOOPBACK
from testbed.programs import Programs
from testbed.running import Arguments, fresh_folder, run

VALUE = bytes(200)


def watch(port: int, prefixes: list[str], control: Connection) -> None:
    """Opens a watch of each prefix, says so, reads until it is told to end, and sends the number of events."""
    events = 0
    with selectors.DefaultSelector() as selector:
        for prefix in prefixes:
            client = socket.create_connection((LOOPBACK, port))
            client.sendall(f"GET /v1/watch?prefix={prefix} HTTP/1.1\r\nHost: {LOOPBACK}\r\n\r\n".encode())
            client.setblocking(False)
            selector.register(client, selectors.EVENT_READ)
        control.send(None)
        while not control.poll():
            for key, _ in selector.select(0.05):
                events += key.fileobj.recv(1 << 18).count(b"event: put")  # type: ignore[union-attr]
    control.send(events)


def measure(cluster: Cluster, name: str, prefixes: list[str], seconds: float) -> list[str]:
    leader = cluster.wait_leader()
    here, there = multiprocessing.Pipe()
    watcher = multiprocessing.Process(target=watch, args=(leader.client_port, prefixes, there), daemon=True)
    watcher.start()
    here.recv()
    times: list[float] = []
    end = time.monotonic() + seconds
    with Client(leader.client_port, timeout=30.0) as client:
        while (begin := time.monotonic()) < end:
            client.put(f"/v1/kv/all/{len(times) % 100}", VALUE)
            times.append(time.monotonic() - begin)
    here.send(None)
    events = here.recv()
    watcher.join()
    is_same = "the same" if cluster.wait_leader() is leader else "ANOTHER"
    slowest = f"{1000 * percentile(times, 0.99):.1f}"
    return [name, f"{len(times) / seconds:.0f}", slowest, f"{events / seconds:.0f}", is_same]


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--watchers", type=int, default=5000, metavar="N", help="how many (default: 5000)")
    parser.add_argument("--seconds", type=float, default=10.0, metavar="S", help="each (default: 10)")
    options = parser.parse_args()
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    folder = fresh_folder("watchers")
    kinds = {
        "none": [],
        f"{options.watchers} of other prefixes": [f"own/{place}/" for place in range(options.watchers)],
        f"{options.watchers} of this one": ["all/"] * options.watchers,
    }
    with Cluster.on_free_ports(Programs.find(), folder) as cluster:
        cluster.start()
        rows = [measure(cluster, name, prefixes, options.seconds) for name, prefixes in kinds.items()]
    shutil.rmtree(folder)
    print(table([["watchers", "puts a second", "p99 in ms", "events a second", "leader"], *rows]))
    return 0 if all(row[-1] == "the same" for row in rows) else 1


if __name__ == "__main__":
    run(main)
