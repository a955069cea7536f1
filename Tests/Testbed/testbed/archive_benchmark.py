"""Compares a cluster that has archived most conversations with one that has only as much as the resident part."""

import os
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import pairwise
from pathlib import Path

from .archive import ARCHIVED, RESIDENT, gauge, longest_turn
from .bulk_conversations import JSON, TRANSCRIPT, BulkConversations, Shape
from .client import Answer
from .cluster import Cluster
from .figures import markdown_head, markdown_row, median, percentile
from .forked_conversations import append, send
from .loop_client import LoopClient
from .node import Node, NodeFailure
from .paced_load import PacedLoad
from .purging import purge

LONG_CHAT = Shape(messages=200, message_bytes=500, connections=4)
READS = {"2 MB transcript": "limit=1000", "last 100 entries of a chat": "limit=100&order=desc"}
SAMPLE = 20
APPENDS_PER_SECOND = 500
TRANSCRIPTS_PER_SECOND = 8
SHARING_SECONDS = 0.2
"""Longer than the time for which readers share a loaded block."""


class PacedAppends(PacedLoad):
    async def write(self, client: LoopClient, count: int) -> Answer:
        body = b'{"append":[{"data":"%b"}]}' % self.value
        return await client.request("POST", f"/v1/sessions/live-{count % 100}", body, JSON)


class ArchiveBenchmark:
    """Create it on an empty cluster, so that its sample is archived first. Then fill the cluster, and `measure`."""

    def __init__(self, cluster: Cluster, seconds: int = 10):
        self._cluster = cluster
        self._seconds = seconds
        self._samples = [BulkConversations("sample", TRANSCRIPT), BulkConversations("sample-chat", LONG_CHAT)]
        self._figures: dict[tuple[str, str], float] = {}
        """Seconds, by operation and condition. The reference has only the empty condition."""
        for sample in self._samples:
            sample.create([cluster.wait_leader()], SAMPLE)

    def measure(self) -> None:
        cluster = self._cluster
        leader = cluster.wait_leader()
        self._resident = gauge(leader, RESIDENT)
        self._archived = gauge(leader, ARCHIVED)
        # A purge takes a snapshot, so that no restart replays a log of arbitrary length.
        append(leader, "deleted", ["."])
        send(leader, "DELETE", "/v1/sessions/deleted")
        purge(cluster)
        offsets = {node.log: node.log.stat().st_size for node in cluster.nodes}
        self._measure_reads(cluster.wait_leader())
        self._figures["restart, median", ""] = median([self._restart() for _ in range(3)])
        self._measure_appends(cluster.wait_leader())
        logged = b"".join(log.read_bytes()[offset:] for log, offset in offsets.items())
        self._turn = longest_turn(logged.decode(errors="replace"))

    def compare(self, folder: Path) -> None:
        """Measures the reference, and prints both. Stop the first cluster before."""
        flags = ["--log-level=debug", "--archive-after=never"]
        with Cluster.on_free_ports(self._cluster.programs, folder, flags) as cluster:
            cluster.start()
            hot = ArchiveBenchmark(cluster, self._seconds)
            leader = cluster.wait_leader()
            filler = BulkConversations("filler", TRANSCRIPT)
            while gauge(leader, RESIDENT) < self._resident:
                filler.create([leader], 2)
            hot.measure()
        for node in cluster.nodes:
            node.wipe()
        title = f"{self._archived / 1e6:,.0f} MB archived and {self._resident / 1e6:,.0f} MB resident"
        print(markdown_head(title, "operation", "ms", f"ms with only {hot._resident / 1e6:,.0f} MB resident", "ratio"))
        for (operation, condition), seconds in self._figures.items():
            reference = hot._figures[operation, ""]
            cells = (f"{value:,.2f}" for value in (1000 * seconds, 1000 * reference, seconds / reference))
            print(markdown_row(operation + condition, *cells))
        print(markdown_row("longest turn", self._turn, hot._turn, ""), flush=True)

    def _measure_reads(self, node: Node) -> None:
        for (label, query), sample in zip(READS.items(), self._samples, strict=True):
            sample.verify(node)
            targets = [f"/v1/sessions/{name}/entries?{query}" for name in sample.logs]
            operation = f"{label}, median"
            self._figures[operation, ""] = median([each for _ in range(5) for each in _read(node, targets)])
            if self._archived:
                self._figures[operation, ", from disk"] = median(_read(node, targets, from_disk=True))

    def _restart(self) -> float:
        """Of a follower, until it has applied everything and is ready."""
        cluster = self._cluster
        index = cluster.wait_caught_up()
        leader = cluster.wait_leader()
        node = next(node for node in cluster.nodes if node is not leader)
        node.stop()
        began = time.monotonic()
        cluster.start([node], timeout=120)
        cluster.wait_for("the state", lambda: node.get("/raft/status").json()["last_applied"] >= index, 120)
        return time.monotonic() - began

    def _measure_appends(self, node: Node) -> None:
        """New transcripts arrive meanwhile, which keeps the archiver of a full cluster at work."""
        bulk = BulkConversations("bulk", TRANSCRIPT)
        load = PacedAppends([node.client_port], APPENDS_PER_SECOND, connections=32)
        began = time.monotonic()

        def write() -> None:
            for number in range(self._seconds * TRANSCRIPTS_PER_SECOND):
                time.sleep(max(0, began + number / TRANSCRIPTS_PER_SECOND - time.monotonic()))
                bulk.create([node], 1)

        sizes = []
        load.start()
        with ThreadPoolExecutor(1) as pool:
            writing = pool.submit(write)
            while not writing.done():
                sizes.append((time.monotonic(), gauge(node, ARCHIVED)))
                time.sleep(0.1)
        end = time.monotonic()
        self._cluster.wait_for(
            "the appends that are overdue", lambda: load.acknowledged and load.acknowledged[-1].began >= end
        )
        load.stop()
        writing.result()
        self._figures["time per new transcript (125 ms unless overloaded)", ""] = (end - began) / bulk.created
        if load.failures:
            print(f"{load.failures} appends failed, and are not in the p99")
        self._figures["append, p99", ""] = percentile(load.between(began, end), 0.99)
        busy = [(start, stop) for (start, before), (stop, after) in pairwise(sizes) if after > before]
        if latencies := [seconds for period in busy for seconds in load.between(*period)]:
            self._figures["append, p99", f" of the {len(latencies):,} during archiving"] = percentile(latencies, 0.99)
        elif self._archived:
            raise NodeFailure("nothing was archived during the appends")


def _read(node: Node, targets: list[str], from_disk: bool = False) -> list[float]:
    time.sleep(SHARING_SECONDS)
    files = [path for path in (node.directory / "contents").rglob("*") if path.is_file()] if from_disk else []
    latencies = []
    with node.client(node.client_port, 60) as client:
        client.get("/readyz")
        for target in targets:
            # Before each read, since conversations share packs and the kernel reads ahead.
            for path in files:
                with suppress(FileNotFoundError), path.open("rb", buffering=0) as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            began = time.monotonic()
            answer = client.get(target)
            latencies.append(time.monotonic() - began)
            if answer.status != 200:
                raise NodeFailure(f"{node.node_id} rejects GET {target}: {answer.text}")
    return latencies
