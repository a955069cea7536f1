"""Restores at random moments equal the clients' journal, or report a gap.

RAFTD_TEST_SEED repeats the writes, faults and moments of a run, but not their timing.
"""

import re
from collections import Counter
from contextlib import suppress

import pytest
from testbed.archive import ARCHIVED, gauge
from testbed.client import NoAnswer, NotSent
from testbed.support.backups import target
from testbed.support.bucket import Fault
from testbed.support.continuous import (
    MOMENT,
    contents,
    last_restorable,
    rfc3339,
    segments,
    wait_restorable,
)
from testbed.support.heaps import expect
from testbed.support.nodes import start
from testbed.support.waiting import eventually

from .journal import Journal, Writer

FAULTS = [fault for fault in Fault if fault is not Fault.TRICKLE]
WRITERS = 3


class Trial:
    def __init__(self, raftctl, cluster, bucket, random):
        self.raftctl = raftctl
        self.cluster = cluster
        self.bucket = bucket
        """None for a healthy store."""
        self.random = random
        self.journal = Journal()
        self.outcomes = Counter()
        raftctl.connect(*cluster.nodes)
        self.shippers = [self.follow()]
        self.first = wait_restorable(cluster.nodes[0], seconds=600)
        self.shippers.append(self.follow())

    def follow(self):
        return self.raftctl.follow("--stall-timeout=20s" if self.bucket else "--every=20s")

    def write(self, rounds):
        """Each round has every fault once."""
        nodes = self.cluster.nodes
        writers = [Writer(nodes, f"w{number}", self.journal, self.random.random()) for number in range(WRITERS)]
        faults = [self.kill_leader, self.kill_shipper, self.purge] + ([self.disturb_store] if self.bucket else [])
        with self.journal.repeating(*(writer.step for writer in writers), pause=0.05):
            for number in range(rounds):
                for fault in self.random.sample(faults, len(faults)):
                    self.wait_for_writes(self.random.randint(20, 80))
                    fault()
                if self.bucket and number % 4 == 3:
                    # Past the bucket, so that it succeeds.
                    self.raftctl("backup", "--repo=repo")
                if self.bucket and number == rounds // 2:
                    self.cause_gap()
            if self.bucket:
                self.bucket.inject(None)
            self.wait_for_writes(20)
        wait_restorable(self.cluster.wait_leader(), self.journal.last_revision, seconds=600)
        assert gauge(self.cluster.wait_leader(), ARCHIVED) > 0
        for shipper in self.shippers:
            assert shipper.process.poll() is None, shipper.logged
            shipper.close()
        self.cluster.stop()

    def wait_for_writes(self, count):
        goal = len(self.journal.writes) + count
        eventually(f"{count} writes", lambda: len(self.journal.writes) >= goal)

    def kill_leader(self):
        leader = self.cluster.wait_leader(timeout=120)
        leader.kill()
        start(leader)

    def kill_shipper(self):
        """The one that is left takes over, unless the new one is faster."""
        self.shippers.pop(self.random.randrange(2)).close()
        self.wait_for_writes(self.random.choice([1, 20, 150]))
        self.shippers.append(self.follow())

    def purge(self):
        leader = self.cluster.wait_leader(timeout=120)
        with suppress(NotSent, NoAnswer), leader.client(leader.client_port, 60) as client:
            client.request("POST", "/v1/purge")

    def disturb_store(self):
        rate = self.random.choice([0.02, 0.1, 0.3])
        plan = iter([self.random.choice(FAULTS) if self.random.random() < rate else None for _ in range(200)])

        def fault(request):
            found = next(plan, None)
            # A store that loses or alters names is beyond the protocol.
            return None if found in (Fault.TRUNCATE, Fault.CORRUPT) and request.startswith("LIST") else found

        self.bucket.fault = fault

    def cause_gap(self):
        """An outage that lasts until a purge has removed unshipped entries."""
        self.bucket.inject(Fault.FAIL, "")
        self.wait_for_writes(100)
        path = f"/v1/log?from={self.journal.last_revision}"
        self.purge()
        eventually("a gap", lambda: all(node.get(path).status == 410 for node in self.cluster.nodes), 600)
        self.bucket.inject(None)
        wait_restorable(self.cluster.wait_leader(), self.journal.last_revision, seconds=600)

    def random_moment(self):
        """The option, and the revisions that it may select."""
        if self.random.random() < 0.5:
            revision = self.random.randint(self.first, self.journal.last_revision)
            return ["--revision", revision], [revision]
        moment = round(self.random.uniform(self.journal.writes[0].ended, self.journal.writes[-1].began), 3)
        return ["--at", rfc3339(moment)], self.journal.revisions_at(moment)

    def check_export(self, words, revisions):
        result = self.raftctl("export", "--from=repo", "--only=sessions,keys", *words, status=None)
        if self.is_gap(result, words):
            last = last_restorable(result.errors)
            assert last <= revisions[-1]
            words, revisions = ["--revision", last], [last]
            result = self.raftctl("export", "--from=repo", "--only=sessions,keys", *words)
        logs_and_keys, heaps = self.expected(result, revisions)
        assert contents(result) == logs_and_keys, words
        for name in self.random.sample(sorted(heaps), min(1, len(heaps))):
            result = self.raftctl("export", "--from=repo", "--heap", name, *words, status=None)
            assert self.is_gap(result, words) or result.data == heaps[name], (name, words)

    def check_restore(self, node, words, revisions):
        result = self.raftctl("restore", "--repo=repo", *words, *target(node), status=None)
        if not self.is_gap(result, words):
            logs_and_keys, heaps = self.expected(result, revisions)
            start(node)
            eventually("the node to be ready", lambda: node.is_ready)
            self.raftctl.connect(node)
            assert self.raftctl.contents() == logs_and_keys, words
            assert [heap["heap"] for heap in node.get("/v1/heaps?contents=true").json()["results"]] == sorted(heaps)
            for name, value in heaps.items():
                expect(node, name, value)
            node.kill()
        node.wipe()

    def is_gap(self, result, words):
        self.outcomes["gap" if result.status else "equal"] += 1
        if result.status:
            assert self.bucket and result.status == 1, (words, result.errors)
            last_restorable(result.errors)
        return result.status != 0

    def expected(self, result, revisions):
        """The logs and keys, and the heaps, of the revision that a replay reports."""
        revision = int(re.search(f"replayed the log to {MOMENT}", result.errors)[1])
        assert revision in revisions
        state = {path: value for path, value in self.journal.state(revision).items() if value is not None}
        heaps = {path.removeprefix("heaps/"): state.pop(path) for path in list(state) if path.startswith("heaps/")}
        return state, heaps


@pytest.mark.parametrize(
    "store, rounds, moments",
    [
        pytest.param("healthy", 1, 10, marks=pytest.mark.extended),
        pytest.param("healthy", 10, 100, marks=pytest.mark.nightly(job="backups")),
        pytest.param("failing", 10, 100, marks=[pytest.mark.nightly(job="backups"), pytest.mark.debian("rclone")]),
    ],
)
def test_restores_equal_the_journal(raftctl, started_cluster, request, store, rounds, moments, random):
    cluster = started_cluster("--archive-after=0", "--sweep-interval=2000")
    trial = Trial(raftctl, cluster, request.getfixturevalue("bucket") if store == "failing" else None, random)
    trial.write(rounds)

    node = cluster.nodes[0]
    node.wipe()
    node.peers = []
    trial.check_restore(node, ["--latest"], range(trial.journal.last_revision, 1 << 62))
    assert not trial.outcomes["gap"], "the store has recovered"
    for number in range(1, moments + 1):
        if number % 20:
            trial.check_export(*trial.random_moment())
        else:
            trial.check_restore(node, *trial.random_moment())
    chains = {segment.chain for segment in segments(raftctl.repository)}
    print(f"{len(trial.journal.writes)} writes, {len(chains)} chains; replays: {dict(trial.outcomes)}")
    assert trial.outcomes["equal"] > moments // 2
    if store == "healthy":
        assert len(chains) == 1
        raftctl("verify", "--repo=repo")
    else:
        assert len(chains) > 1
