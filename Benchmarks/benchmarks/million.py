"""Usage: scripts/measure/million [--heaps N] [--entries M] [--samples K]

One node with a million tagged heaps and a session of a million entries. How long a page of 100 takes by a rare tag, by
one that half of the heaps have, by two that half of them have each, by two that never meet, and how long the latest
entry. As a client on the same machine sees it; exit status 1 when one of them takes 5 ms or more in a hundredth of the
samples.
"""

import argparse
import http.client
import json
import shutil
import socket
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import BinaryIO

from testbed.cluster import Cluster
from testbed.figures import median, percentile, table
from testbed.ports import LOOPBACK
from testbed.programs import Programs
from testbed.running import Arguments, fresh_folder, run

BOUND_MS = 5.0
CONNECTIONS = 8
# Requests on their way on one connection.
WINDOW = 128
RARE_EVERY = 10_000
SESSION = "million"


def main() -> int:
    options = parse()
    folder = fresh_folder("million")
    # No snapshot: it would be made again and again while the state grows, and it is not what is measured.
    with Cluster.on_free_ports(Programs.find(), folder, ["--snapshot-entries", "1000000000"], count=1) as cluster:
        cluster.start()
        port = cluster.nodes[0].client_port
        fill(port, "heaps", options.heaps, heap_request)
        fill(port, "entries", options.entries, entry_request)
        print(f"resident: {cluster.nodes[0].resident_bytes >> 20} MiB", flush=True)
        slowest = measure(port, options)
    shutil.rmtree(folder)
    holds = slowest < BOUND_MS
    print(f"the slowest 99th percentile is {slowest:.2f} ms; bound {BOUND_MS:.0f}: {'holds' if holds else 'BROKEN'}")
    return 0 if holds else 1


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument("--heaps", type=int, default=1_000_000, metavar="N", help="tagged heaps (default: a million)")
    parser.add_argument(
        "--entries", type=int, default=1_000_000, metavar="M", help="entries of the session (default: a million)"
    )
    parser.add_argument("--samples", type=int, default=300, metavar="K", help="of each question (default: 300)")
    return parser.parse_args()


def heap_request(number: int) -> bytes:
    """The tags of a heap: by turns `half` is a or b; `side` is so for pairs of heaps, so that a quarter has both; `odd`
    never meets `half` a."""
    tags = {"half": "ab"[number % 2], "side": "lr"[number // 2 % 2]}
    if number % 2 == 1:
        tags["odd"] = "y"
    if number % RARE_EVERY == 0:
        tags["rare"] = "y"
    return request("PUT", f"/v1/heaps/heap-{number:08}/tags", tags)


def entry_request(number: int) -> bytes:
    entry = {"code": f"x = {number}", "input_heap": f"heap-{number:08}", "output_heap": f"heap-{number + 1:08}"}
    return request("POST", f"/v1/sessions/{SESSION}/entries", entry)


def request(method: str, path: str, document: dict) -> bytes:
    body = json.dumps(document).encode()
    head = (
        f"{method} {path} HTTP/1.1\r\nHost: {LOOPBACK}\r\nContent-Type: application/json\r\nContent-Length: "
        f"{len(body)}\r\n\r\n"
    )
    return head.encode() + body


def fill(port: int, what: str, count: int, make: Callable[[int], bytes]) -> None:
    start = time.monotonic()
    failures: list[str] = []
    writers = [
        threading.Thread(target=write, args=(port, range(first, count, CONNECTIONS), make, failures), daemon=True)
        for first in range(CONNECTIONS)
    ]
    for writer in writers:
        writer.start()
    for writer in writers:
        writer.join()
    if failures:
        sys.exit(f"million: {failures[0]}")
    seconds = time.monotonic() - start
    print(f"{count:,} {what} in {seconds:.0f} s: {count / seconds:,.0f} a second", flush=True)


def write(port: int, numbers: range, make: Callable[[int], bytes], failures: list[str]) -> None:
    """A window of requests at a time; all must be taken."""
    with socket.create_connection((LOOPBACK, port)) as connection:
        stream = connection.makefile("rb")
        for window in windows(numbers):
            connection.sendall(b"".join(make(number) for number in window))
            for _ in window:
                status, body = answer(stream)
                if status not in (200, 201):
                    failures.append(f"{status} {body.decode()}")
                    return


def windows(numbers: range) -> Iterator[range]:
    for start in range(0, len(numbers), WINDOW):
        yield numbers[start : start + WINDOW]


def answer(stream: BinaryIO) -> tuple[int, bytes]:
    status = int(stream.readline().split()[1])
    length = 0
    while (line := stream.readline()) != b"\r\n":
        name, _, value = line.partition(b":")
        if name.lower() == b"content-length":
            length = int(value)
    return status, stream.read(length)


def measure(port: int, options: argparse.Namespace) -> float:
    """Prints the figures; the slowest 99th percentile, in milliseconds."""
    heaps, rare = options.heaps, (options.heaps + RARE_EVERY - 1) // RARE_EVERY
    questions = [
        ("one rare tag", "/v1/heaps?tag=rare=y&limit=100", min(100, rare)),
        ("one tag on half", "/v1/heaps?tag=half=a&limit=100", min(100, heaps // 2)),
        ("two tags on half each", "/v1/heaps?tag=half=a&tag=side=l&limit=100", min(100, heaps // 4)),
        ("two tags that never meet", "/v1/heaps?tag=half=a&tag=odd=y&limit=100", 0),
        ("a page in the middle", f"/v1/heaps?tag=half=a&tag=side=l&limit=100&start_after=heap-{heaps // 2:08}", None),
        ("latest entry", f"/v1/sessions/{SESSION}/entries/latest", None),
        ("a get of nothing, to compare", "/v1/kv/none", None),
    ]
    connection = http.client.HTTPConnection(LOOPBACK, port)
    rows = [["question", "median ms", "p99 ms", "slowest ms"]]
    slowest = 0.0
    for name, path, expected in questions:
        seconds = [ask(connection, path, expected) for _ in range(options.samples)]
        figures = [1000 * value for value in (median(seconds), percentile(seconds, 0.99), max(seconds))]
        rows.append([name, *(f"{value:.2f}" for value in figures)])
        slowest = max(slowest, figures[1])
    print(table(rows))
    return slowest


def ask(connection: http.client.HTTPConnection, path: str, expected: int | None) -> float:
    start = time.monotonic()
    connection.request("GET", path)
    response = connection.getresponse()
    body = response.read()
    seconds = time.monotonic() - start
    found = json.loads(body).get("results")
    if expected is not None and len(found) != expected:
        sys.exit(f"million: {path} found {len(found)} heaps, not {expected}")
    return seconds


if __name__ == "__main__":
    run(main)
