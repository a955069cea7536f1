"""Backup, prune, verify and restore through a bucket with random faults.

RAFTD_TEST_SEED repeats the commands and faults of a nightly run. The order of concurrent requests may still differ.
"""

import random
import shutil

import pytest
from testbed.support.backups import files, ids, write
from testbed.support.bucket import Fault
from testbed.support.heaps import sha256

pytestmark = pytest.mark.debian("rclone")
FAULTS = [fault for fault in Fault if fault not in (Fault.TRICKLE, Fault.CORRUPT)]
ACTIONS = {
    "backup": ["LIST", "HEAD", "GET", "PUT", "PUT"],
    "prune": ["LIST", "HEAD", "GET", "DELETE", "DELETE"],
    "verify": ["LIST", "HEAD", "GET", "GET"],
    "restore": ["LIST", "HEAD", "GET", "GET"],
}
"""The kinds of requests that may fail for each command, repeated by weight."""


class Trial:
    """Runs commands through the bucket, and judges them by the folder behind it. Any of them may fail."""

    def __init__(self, raftctl, node, bucket, seed):
        self.raftctl = raftctl
        self.node = node
        self.bucket = bucket
        self.chance = random.Random(seed)
        self.data = {}
        self.versions = {}
        """The data of each backup, by its id."""

    def run(self, command, *words):
        """The command's report; None if it has failed."""
        action = self.chance.choice(ACTIONS[command])
        fault = self.chance.choice(FAULTS + [Fault.TRUNCATE, Fault.CORRUPT] * 2 if action in ("GET", "PUT") else FAULTS)
        prefix = f"{action} repo/{self.chance.choice(['', 'backups', 'indexes', 'snapshots', 'chunks'])}"
        skipped = self.chance.choice([0, 0, 0, 1])
        count = self.chance.choice([1, 2, 4, 1000])
        plan = iter([None] * skipped + [fault] * count)
        self.bucket.fault = lambda request: next(plan, None) if request.startswith(prefix) else None
        print(f"{command}: {fault.name} for {count} of `{prefix}` after {skipped}")
        timeout = "3s" if fault is Fault.STALL else "1m"
        result = self.raftctl(command, *words, "--output", "json", "--stall-timeout", timeout, status=None)
        # A request of a stopped rclone must not change the folder while it is judged.
        with self.bucket.lock:
            self.bucket.inject(Fault.DENY, "")
        print(f"  exit status {result.status} {result.errors}")
        assert result.status == 0 or (result.status == 1 and result.errors)
        return None if result.status else result.json()

    def intact(self):
        """The complete backups, oldest first. None may be damaged. A failed upload may leave a damaged manifest."""
        listed = self.raftctl.json("backups", "--repo", "repo", status=None)["backups"]
        complete = ids(backup for backup in listed if backup["status"] == "complete")
        verified = self.raftctl.json("verify", "--repo", "repo", status=None)["backups"]
        assert ids(backup for backup in verified if not backup["damaged"]) == complete, verified
        return complete

    def change(self):
        self.data = self.data | write(self.node, {f"h{self.chance.randrange(4)}": self.chance.randbytes(3000)})

    def back_up_directly(self):
        self.change()
        self.versions[self.raftctl.json("backup", "--repo", "repo")["backup"]] = self.data

    def backup(self, before):
        self.change()
        report = self.run("backup")
        after = self.intact()
        assert set(before) <= set(after)
        assert not report or (report["complete"] and report["backup"] == after[-1])
        self.versions.setdefault(after[-1], self.data)

    def prune(self, before):
        report = self.run("prune", "--keep-last", 2)
        after = self.intact()
        assert set(before[-2:]) <= set(after)
        assert not report or not set(ids(report["removed"])) & set(after)

    def verify(self, before):
        if report := self.run("verify"):
            assert report["ok"] and set(before) <= set(ids(report["backups"]))

    def restore(self, before):
        folder = self.raftctl.folder / "restored"
        shutil.rmtree(folder, ignore_errors=True)
        if report := self.run("restore", folder, "--cluster-port", 1):
            data = self.versions[before[-1]]
            assert (report["source"]["backup"], report["keys"]) == (before[-1], len(data))
            assert files(folder / "cluster-node1/contents") == {sha256(chunk): chunk for chunk in data.values()}
        else:
            assert not (folder / "cluster-node1").exists()


@pytest.mark.parametrize(
    "rounds", [pytest.param(3, marks=pytest.mark.extended), pytest.param(100, marks=pytest.mark.nightly(job="backups"))]
)
def test_commands_end_and_damage_nothing_and_succeed_only_with_complete_results(raftctl, source, bucket, seed, rounds):
    trial = Trial(raftctl, source, bucket, 1 if rounds < 10 else seed)
    trial.back_up_directly()
    for _ in range(rounds):
        # So that the prune has work even if the backup fails.
        trial.back_up_directly()
        for step in (trial.backup, trial.prune, trial.verify, trial.restore):
            step(trial.intact())
