"""Three nodes store ten times their state limit under faults. Run with -s to see the progress."""

import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest
from testbed.archive import ARCHIVED, RESIDENT, gauge, longest_turn, packs
from testbed.bulk_conversations import CHAT, TRANSCRIPT, BulkConversations, Shape
from testbed.cluster import Cluster
from testbed.figures import table
from testbed.members import join
from testbed.purging import purge, remains
from testbed.support.backups import flip_bit
from testbed.support.metrics import anonymous_memory, metric, peak_memory
from testbed.support.nodes import PATIENCE, roles
from testbed.support.waiting import eventually

MEMORY = 2 << 30
FULL = [f"--max-state-size={MEMORY // 4}"]
"""What a node derives from a memory limit. The test checks the peak memory, so that it needs no control group."""
SMALL = ["--max-state-size=8MiB", "--segment-size=4MiB", *PATIENCE]
SMALL_RETAINED = 32 << 20
"""Four times the state limit. Some node runs through five rounds without a restart, and archives over 40 MB in them."""
ROUNDS = 10


class Trial:
    def __init__(self, cluster, conversations, raftctl):
        self.cluster = cluster
        self.conversations = conversations
        self.raftctl = raftctl
        self.peaks = {}
        self.began = time.monotonic()

    def note(self, text):
        print(f"{time.monotonic() - self.began:6.1f} s  {text}", flush=True)

    def fill(self, count):
        faults = {2: self.corrupt_pack, 3: self.kill_leader, 4: self.replace_disk, 5: self.purge, 8: self.kill_leader}
        for number in range(ROUNDS):
            self.run_round(count // ROUNDS, faults.get(number))

    def run_round(self, count, fault):
        """The fault is in this thread, because a node ends with the thread that has started it."""
        conversations = self.conversations
        leader, followers = roles(self.cluster)
        under_way = conversations.created + count // 3

        def write():
            conversations.create([leader, *followers], count)
            conversations.change([*followers, leader], min(10, count // 20))

        with ThreadPoolExecutor(1) as pool:
            load = pool.submit(write)
            if fault:
                eventually("the load", lambda: conversations.created > under_way or load.done())
                fault()
                self.note(f"{fault.__name__} is done")
            load.result()
        self.note(f"{conversations.created:,} conversations, {gauge(leader, ARCHIVED) / 1e6:,.0f} MB archived")

    def record_peak(self, node):
        self.peaks[node.node_id] = max(self.peaks.get(node.node_id, 0), peak_memory(node))

    def kill_leader(self):
        leader = self.cluster.wait_leader()
        self.record_peak(leader)
        leader.kill()
        self.cluster.wait_leader()
        self.cluster.start([leader], timeout=120)

    def replace_disk(self):
        leader, (node, other) = roles(self.cluster)
        self.record_peak(node)
        node.kill()
        self.raftctl.connect(leader, other)
        self.raftctl("leave", node.node_id, "--timeout=60")
        join(self.cluster, node, leader, timeout=300)

    def corrupt_pack(self):
        _, (node, _) = roles(self.cluster)
        name = self.conversations.name(0)
        marker = self.conversations.marker(name).encode()
        found = eventually("a pack", lambda: packs(node.directory / "contents", marker))
        originals = {path: path.read_bytes() for path in found}
        for path, data in originals.items():
            flip_bit(path, data.index(marker))
        self.conversations.verify(node, [name])

        def is_repaired(path):
            with suppress(FileNotFoundError):
                return path.read_bytes() == originals[path]

        # The others may be garbage after a rewrite.
        eventually("the repair", lambda: any(map(is_repaired, originals)))
        assert metric(node, "contents_damaged_total") > 0

    def purge(self):
        deleted = "\n".join(map(self.conversations.marker, self.conversations.erasable))
        purge(self.cluster)
        assert remains(self.cluster, deleted) == []

    def verify(self, nodes):
        self.cluster.wait_caught_up(nodes)
        rows = [["node", "state MB", "resident MB", "archived MB", "peak RSS MB", "disk MB", "longest turn"]]
        for node in nodes:
            eventually("all packs", lambda node=node: metric(node, "contents_missing_bytes") == 0)
            self.conversations.verify(node)
            self.note(f"{len(self.conversations.logs):,} logs are equal on {node.node_id}")
            self.record_peak(node)
            sizes = [gauge(node, name) for name in ("raftd_state_size_bytes", RESIDENT, ARCHIVED)]
            sizes += [self.peaks[node.node_id], node.disk_bytes()]
            rows.append([node.node_id, *(f"{size / 1e6:,.0f}" for size in sizes), longest_turn(node.log.read_text())])
            assert gauge(node, ARCHIVED) > 6 * metric(node, "state_limit_bytes")
            assert metric(node, "archive_lost_sessions") == metric(node, "state_differs") == 0
        print(table(rows), flush=True)

    def check_retained_memory(self, limit):
        """For data no larger than a node's buffers, where the peak proves nothing. A purge returns free memory."""
        purge(self.cluster)
        for node in self.cluster.nodes:
            what = f"{node.node_id} to retain less than {limit:,} bytes (it had {anonymous_memory(node):,})"
            eventually(what, lambda node=node: anonymous_memory(node) < limit)
            self.note(f"{node.node_id} retains {anonymous_memory(node) / 1e6:,.0f} MB")

    def discard(self, *nodes):
        for node in nodes:
            if node.is_running:
                node.kill()
            node.wipe()


@pytest.mark.parametrize(
    ("shape", "count", "flags"),
    [
        pytest.param(Shape(100, 2000, connections=4), 420, SMALL, id="small", marks=pytest.mark.extended),
        pytest.param(TRANSCRIPT, 2500, FULL, id="transcripts", marks=pytest.mark.nightly(job="soak")),
        pytest.param(CHAT, 250_000, FULL, id="chats", marks=pytest.mark.nightly(job="soak")),
    ],
)
def test_every_conversation_reads_back_equal(programs, raftctl, tmp_path, cleanup, seed, shape, count, flags):
    # Only the debug level logs slow turns.
    cluster = Cluster.on_free_ports(programs, tmp_path, [*flags, "--log-level=debug"])
    trial = Trial(cluster, BulkConversations("log", shape, seed), raftctl)
    cleanup.callback(shutil.rmtree, tmp_path / "repo", ignore_errors=True)
    cleanup.callback(trial.discard, *cluster.nodes)
    cluster.start(timeout=60)
    trial.fill(count)
    trial.verify(cluster.nodes)
    raftctl.connect(*cluster.nodes)
    raftctl("backup", "--repo", "repo")
    trial.note("backed up")
    if flags is SMALL:
        trial.check_retained_memory(SMALL_RETAINED)
    for node in cluster.nodes:
        trial.record_peak(node)
    trial.discard(*cluster.nodes)

    restored = cluster.nodes[0]
    restored.node_id = "restored"
    restored.arguments[restored.arguments.index("--node-id=node1")] = "--node-id=restored"
    restored.log = tmp_path / "restored.log"
    restored.peers = []
    raftctl.restore(restored, "--repo", "repo")
    trial.note("restored")
    trial.verify([restored])
    trial.discard(restored)
    assert max(trial.peaks.values()) < MEMORY, trial.peaks
