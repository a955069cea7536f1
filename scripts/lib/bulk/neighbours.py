"""Puts of keys beside uploads, and beside other processes that hash, write and sync as many bytes a second."""

import multiprocessing
import time
from concurrent.futures import ProcessPoolExecutor

from testbed.cluster import Cluster
from testbed.figures import median, percentile
from testbed.node import NodeFailure
from testbed.paced_load import PacedLoad
from testbed.terms import elections

from .bench import Bench, Figures, wait_complete
from .streams import MB, pieces, upload
from .writers import three_writers

PUTS_PER_SECOND = 300


def neighbours(bench: Bench) -> Figures:
    """Each node takes one upload after the other, as fast as it can."""
    with bench.cluster() as cluster:
        logs = [node.log for node in cluster.nodes]
        figures = _puts(cluster, "alone", bench.seconds / 2)
        terms = elections(logs).total()
        # Processes, so that they do not take the interpreter from the puts.
        with ProcessPoolExecutor(3, multiprocessing.get_context("fork")) as pool:
            began = time.monotonic()
            sent = [pool.submit(_upload, node.client_port, bench.size // 50, bench.seconds) for node in cluster.nodes]
            figures |= _puts(cluster, "uploads", bench.seconds)
            rate = sum(each.result() for each in sent) / (time.monotonic() - began)
        wait_complete(cluster)
        figures |= {"uploads_mb_per_s": rate / MB, "elections": elections(logs).total() - terms}
        with three_writers(cluster.data, int(rate * bench.seconds), rate):
            figures |= _puts(cluster, "writers", bench.seconds)
    return figures | {"p99_uploads_over_writers": figures["uploads_p99_ms"] / figures["writers_p99_ms"]}


def _puts(cluster: Cluster, name: str, seconds: float) -> Figures:
    load = PacedLoad([node.client_port for node in cluster.nodes], PUTS_PER_SECOND)
    load.start()
    time.sleep(seconds)
    load.stop()
    if load.failures:
        raise NodeFailure(f"{load.failures} puts failed ({name}), see {cluster.data}")
    taken = [1000 * sample.seconds for sample in load.samples]
    return {f"{name}_p50_ms": median(taken), f"{name}_p99_ms": percentile(taken, 0.99)}


def _upload(port: int, size: int, seconds: float) -> int:
    """The bytes that were acknowledged."""
    end, sent = time.monotonic() + seconds, 0
    while time.monotonic() < end:
        heap = f"{port}-{sent}"
        upload(port, heap, pieces(heap, size), size)
        sent += size
    return sent
