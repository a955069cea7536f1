"""Bodies of any size that are never in memory as a whole."""

import hashlib
import http.client
import random
import time
from collections.abc import Iterable, Iterator
from contextlib import closing

from .cluster import Cluster
from .node import NodeFailure
from .ports import LOOPBACK

MB = 1_000_000
TIMEOUT_SECONDS = 120.0
_BLOCK = random.Random(0).randbytes(8 << 20)
_PIECE_BYTES = 256 << 10


def pieces(name: str, size: int) -> Iterator[bytes]:
    """The same bytes for the same name. Each piece is stamped and smaller than a chunk, so no two chunks are equal."""
    for offset in range(0, size, _PIECE_BYTES):
        stamp = hashlib.sha256(f"{name} {offset}".encode()).digest()
        start = int.from_bytes(stamp[:4]) % (len(_BLOCK) - _PIECE_BYTES)
        yield (stamp + _BLOCK[start : start + _PIECE_BYTES - len(stamp)])[: size - offset]


def digest(parts: Iterable[bytes]) -> str:
    hasher = hashlib.sha256()
    for part in parts:
        hasher.update(part)
    return hasher.hexdigest()


def upload(port: int, heap: str, parts: Iterable[bytes], size: int) -> None:
    """Raises OSError if the connection fails, and NodeFailure for a refusal."""
    with closing(http.client.HTTPConnection(LOOPBACK, port, TIMEOUT_SECONDS)) as connection:
        connection.request("PUT", f"/v1/heaps/{heap}", parts, {"Content-Length": str(size)})
        _success(connection, f"PUT {heap}")


def download(port: int, heap: str) -> Iterator[bytes]:
    """Raises as `upload` does."""
    with closing(http.client.HTTPConnection(LOOPBACK, port, TIMEOUT_SECONDS)) as connection:
        connection.request("GET", f"/v1/heaps/{heap}")
        response = _success(connection, f"GET {heap}")
        while part := response.read(1 << 20):
            yield part


def _success(connection: http.client.HTTPConnection, what: str) -> http.client.HTTPResponse:
    response = connection.getresponse()
    if response.status not in (200, 201):
        raise NodeFailure(f"{what}: {response.status} {response.read().decode(errors='replace')}")
    return response


def wait_complete(cluster: Cluster) -> float:
    """Until every node has all contents; the seconds that it took."""
    began = time.monotonic()
    cluster.wait_caught_up()
    line = "\nraftd_contents_missing_bytes 0\n"
    cluster.wait_for("all contents", lambda: all(line in node.get("/metrics").text for node in cluster.nodes), 600)
    return time.monotonic() - began
