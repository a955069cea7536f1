"""Many heaps and a large one are uploaded concurrently, while the leader is killed and restarted."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from testbed.cluster import Cluster
from testbed.node import NodeFailure
from testbed.streams import MB, digest, download, pieces, upload, wait_complete
from testbed.support.metrics import peak_memory
from testbed.timings import PATIENT_FLAGS

MEMORY_MIB = 512


@pytest.mark.parametrize(
    ("uploads", "mb", "large_mb", "attempts", "flags"),
    [
        pytest.param(30, 3, 30, 9, PATIENT_FLAGS, id="short", marks=pytest.mark.extended),
        pytest.param(100, 20, 1000, 3, [], id="full", marks=pytest.mark.nightly(job="soak")),
    ],
)
def test_uploads_survive_a_killed_leader_in_bounded_memory(programs, tmp_path, uploads, mb, large_mb, attempts, flags):
    sizes = {"large": large_mb * MB} | {f"heap-{number}": mb * MB for number in range(uploads)}
    cluster = Cluster.on_free_ports(programs, tmp_path, ["--max-heap-size=16GiB", *flags])

    def write(number, heap):
        failures = []
        for attempt in range(attempts):
            node = cluster.nodes[(number + attempt) % len(cluster.nodes)]
            try:
                return upload(node.client_port, heap, pieces(heap, sizes[heap]), sizes[heap])
            except (OSError, NodeFailure) as failure:
                failures.append(failure)
        pytest.fail(f"no node accepts {heap}: {failures}")

    def verify(heap):
        written = digest(pieces(heap, sizes[heap]))
        for node in cluster.nodes:
            assert digest(download(node.client_port, heap)) == written, f"{heap} at {node.node_id}"

    with ThreadPoolExecutor(len(sizes)) as pool, cluster:
        cluster.start()
        victim = cluster.wait_leader()
        writes = pool.map(write, range(len(sizes)), sizes)
        cluster.wait_for("a third of the bytes", lambda: victim.disk_bytes("contents") >= sum(sizes.values()) / 3, 300)
        peaks = {"killed leader": peak_memory(victim) >> 20}
        victim.kill()
        cluster.wait_leader()
        cluster.start([victim])
        list(writes)
        list(pool.map(verify, sizes))
        wait_complete(cluster)
        peaks |= {node.node_id: peak_memory(node) >> 20 for node in cluster.nodes}
    print("peak memory in MiB:", peaks)
    assert max(peaks.values()) <= MEMORY_MIB
    assert cluster.disorder == []
