"""Puts of keys beside uploads, and beside other processes that hash, write and sync as many bytes a second."""

import multiprocessing
import time
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import contextmanager

from testbed.cluster import Cluster
from testbed.figures import median, percentile
from testbed.node import NodeFailure
from testbed.paced_load import PacedLoad
from testbed.streams import MB, pieces, upload, wait_complete
from testbed.terms import elections

from .bench import Bench, Figures
from .writers import three_writers

PUTS_PER_SECOND = 300
PAIRS = 7


def neighbours(bench: Bench) -> Figures:
    """Uploads and writers take turns, so that both meet the same machine."""
    taken: dict[str, list[float]] = {"alone": [], "uploads": [], "writers": []}
    with bench.cluster() as cluster:
        logs = [node.log for node in cluster.nodes]
        # The first puts meet the preparation of segments.
        for times in [[], taken["alone"]]:
            with _puts(cluster, times):
                time.sleep(bench.seconds / 2)
        terms = elections(logs).total()
        rates = [_pair(cluster, bench.size // 50, bench.seconds / 2, taken) for _ in range(PAIRS)]
        figures = {"uploads_mb_per_s": median(rates) / MB, "elections": elections(logs).total() - terms}
    for name, times in taken.items():
        figures |= {f"{name}_{kind}_ms": value for kind, value in _percentiles(times).items()}
    for kind in ("p99", "usual_p99"):
        figures[f"{kind}_uploads_over_writers"] = figures[f"uploads_{kind}_ms"] / figures[f"writers_{kind}_ms"]
    return figures


def _percentiles(times: list[float]) -> Figures:
    """A shared disk that hangs now and then decides the p99 of any load. `usual_p99` is that of the median second."""
    each = [percentile(times[start : start + PUTS_PER_SECOND], 0.99) for start in range(0, len(times), PUTS_PER_SECOND)]
    return {"p50": median(times), "p99": percentile(times, 0.99), "usual_p99": median(each)}


def _pair(cluster: Cluster, size: int, seconds: float, taken: dict[str, list[float]]) -> float:
    """Each node takes one upload after the other, as fast as it will. The writers keep to that rate; it is returned."""
    # Processes, so that they do not take the interpreter from the puts.
    with ProcessPoolExecutor(3, multiprocessing.get_context("fork")) as pool:
        began = time.monotonic()
        uploads = [pool.submit(_upload, node.client_port, size, seconds) for node in cluster.nodes]
        with _puts(cluster, taken["uploads"]):
            sent, seconds = sum(each.result() for each in uploads), time.monotonic() - began
    wait_complete(cluster)
    with three_writers(cluster.data, sent, sent / seconds), _puts(cluster, taken["writers"]):
        time.sleep(seconds)
    return sent / seconds


@contextmanager
def _puts(cluster: Cluster, times: list[float]) -> Iterator[None]:
    """Puts keys during the `with`, and adds what each took, in milliseconds."""
    load = PacedLoad([node.client_port for node in cluster.nodes], PUTS_PER_SECOND)
    load.start()
    yield
    load.stop()
    if load.failures:
        raise NodeFailure(f"{load.failures} puts failed, see {cluster.data}")
    times += [1000 * sample.seconds for sample in load.acknowledged]


def _upload(port: int, size: int, seconds: float) -> int:
    """The bytes that were acknowledged."""
    end, sent = time.monotonic() + seconds, 0
    while time.monotonic() < end:
        heap = f"{port}-{end}-{sent}"
        upload(port, heap, pieces(heap, size), size)
        sent += size
    return sent
