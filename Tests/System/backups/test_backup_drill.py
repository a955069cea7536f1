"""The commands of docs/operations/backup.md, and the runbook's restore, against an S3 server on loopback.

Three nodes with TLS and tokens take writes, ship their log and are backed up three times; the leader and the shipper
are killed during the last backup. After a prune all disks are deleted, and the cluster is restored from the bucket and
grown to three nodes."""

import hashlib
import os
import random
import shutil
from dataclasses import replace
from pathlib import Path

import pytest
from testbed.client import Access, Client
from testbed.cluster import Cluster
from testbed.node import Node
from testbed.operator import Operator
from testbed.s3 import S3Server
from testbed.support.conda import require_conda
from testbed.workload import BackgroundWriter, Connection, Model

from .machines import Machines

PATIENCE_SECONDS = 120.0
BACKUP = "raftctl backup\n"
FOLLOW = "enable --now raftd-backup-follow"
RESTORE = "raftctl restore"


@pytest.fixture(params=["moto", pytest.param("minio", marks=pytest.mark.nightly(job="backups"))])
def drill(request, programs, tmp_path):
    if request.param == "minio":
        require_conda("minio", [os.environ.get("MINIO_BINARY") or "minio"], ["minio-server"])
    operator = Operator(programs.raftctl, tmp_path / "cluster.pem", tmp_path / "admin.token")
    operator.run("cert", "new", operator.authorities)
    with (
        S3Server(tmp_path / "s3", request.param) as s3,
        Cluster.on_free_ports(programs, tmp_path, authorities=operator.authorities) as cluster,
    ):
        drill = Drill(cluster, operator, s3)
        yield drill
        drill.machines.kill_shippers()


@pytest.mark.extended
@pytest.mark.default_segments
def test_a_secured_cluster_is_restored_from_the_bucket_alone(drill):
    cluster = drill.cluster
    machines = drill.machines
    with BackgroundWriter(Connection(cluster.nodes, drill.access)) as writer:
        drill.model.write(drill.connection, 1, drill.chance)
        # The shipper takes the first backup. Only one runs at a time, since each might take one.
        machines.run(cluster.nodes[0], FOLLOW)
        machines.follow("restorable through")
        drill.model.write(drill.connection, 2, drill.chance)
        machines.follow(BACKUP)
        drill.model.write(drill.connection, 3, drill.chance)
        machines.follow("raftctl verify raftd.backup")
        drill.back_up_through_leader_loss()
    drill.wait_shipped()
    drill.prune()
    drill.lose_disks()
    drill.fail_to_restore()
    machines.follow(RESTORE)
    machines.follow("systemctl restart raftd")
    cluster.wait_for("three voters", drill.has_three_voters, PATIENCE_SECONDS)
    machines.follow("raftctl members")
    for node in cluster.nodes:
        connection = Connection([node], drill.access)
        assert list(drill.model.differences(connection)) == [], node.node_id
        assert list(writer.differences(connection, len(writer.acknowledged))) == [], node.node_id
        for port, path in ((node.client_port, "/v1/kv/shared/0"), (node.cluster_port, "/v1/tokens")):
            with Client(port, PATIENCE_SECONDS, access=replace(drill.access, token=None)) as client:
                assert client.get(path).status == 401, node.node_id
    cluster.stop()
    assert cluster.disorder == []


class Drill:
    def __init__(self, cluster: Cluster, operator: Operator, s3: S3Server):
        self.cluster = cluster
        self.s3 = s3
        self.repository = f"{s3.bucket}/raftd"
        self.machines = Machines(cluster, operator.authorities, operator.token, s3.bucket, s3.environment)
        self.chance = random.Random(1)
        self.model = Model()
        self.killed: Node | None = None
        cluster.start(timeout=PATIENCE_SECONDS)
        leader = cluster.wait_leader(timeout=PATIENCE_SECONDS)
        founder = replace(operator, token=leader.operator_token)
        token = founder.run(
            "token", "create", "admin", "--admin", "--timeout=60", f"--endpoints={leader.cluster_address}"
        )
        operator.token.touch(0o600)
        operator.token.write_text(token)
        self.access = Access(operator.authorities, token)
        self.connection = Connection(cluster.nodes, self.access)

    def wait_shipped(self) -> None:
        """Until every acknowledged write can be restored. Then kills the shippers."""
        revision = self.connection.send("GET", "/v1/kv?limit=1").json()["revision"]
        self.cluster.wait_for("the log", lambda: self.backups()["continuous"]["revision"] >= revision, PATIENCE_SECONDS)
        self.machines.kill_shippers()

    def back_up_through_leader_loss(self) -> None:
        # On the leader's machine, so that raftctl loses the only endpoint that it was given.
        self.machines.run(self.cluster.wait_leader(timeout=PATIENCE_SECONDS), BACKUP, self.kill_leader)
        assert self.killed, "the backup finished before the leader was killed"
        self.wait_for_holds(0)
        state = self.backups()
        assert state["last"]["location"] == self.repository, f"the backup was not recorded: {state}"

    def kill_leader(self) -> None:
        """Runs while the backup has its snapshot but no contents. Then turns those contents into garbage."""
        leader = self.cluster.wait_leader(timeout=PATIENCE_SECONDS)
        self.wait_for_holds(1)
        assert len(self.objects("backups")) == 2, "the third backup is already complete"
        leader.kill()
        self.killed = leader
        self.machines.kill_shippers()
        successor = self.cluster.wait_leader(timeout=PATIENCE_SECONDS)
        self.machines.run(successor, FOLLOW)
        self.model.write(self.connection, 4, self.chance)
        self.wait_for_garbage_collection()
        assert self.backups()["running"] == 1, "the hold has not survived the leader change"

    def wait_for_holds(self, count: int) -> None:
        """A node caches its report briefly."""
        self.cluster.wait_for(f"{count} running backups", lambda: self.backups()["running"] == count, PATIENCE_SECONDS)

    def wait_for_garbage_collection(self) -> None:
        """Until each running node has collected a chunk that became garbage after all earlier writes."""
        contents = self.chance.randbytes(1000)
        files = [node.directory / "contents" / hashlib.sha256(contents).hexdigest() for node in self.cluster.running]
        self.connection.send("PUT", "/v1/heaps/canary", contents)
        self.cluster.wait_for("the canary's chunk", lambda: all(map(Path.exists, files)), PATIENCE_SECONDS)
        self.connection.send("DELETE", "/v1/heaps/canary")
        self.cluster.wait_for("garbage collection", lambda: not any(map(Path.exists, files)), PATIENCE_SECONDS)

    def prune(self) -> None:
        backups, chunks = self.objects("backups"), self.objects("chunks")
        self.machines.follow("raftctl prune")
        kept, needed = self.objects("backups"), self.objects("chunks")
        assert (len(backups), len(kept)) == (3, 2), f"the prune has kept {kept} of {backups}"
        assert needed < chunks, "the prune has removed no chunks"
        self.machines.follow("raftctl backups")

    def lose_disks(self) -> None:
        """Only the bucket, the settings, the CA and a token remain."""
        for node in self.cluster.running:
            node.kill()
        for node in self.cluster.nodes:
            root = self.machines.root(node)
            (root / "raftd.backup").unlink(missing_ok=True)
            for folder in (node.data, root / "var/tmp"):
                shutil.rmtree(folder)
                folder.mkdir()
        self.machines.follow("systemctl stop raftd")

    def fail_to_restore(self) -> None:
        """While the bucket lacks a chunk, the manual's commands must stop before they start a node."""
        digest = hashlib.sha256(self.model.values["/v1/heaps/kept1"] or b"").hexdigest()
        (name,) = (name for name in self.objects("chunks") if digest in name)
        path, aside = f"{self.repository}/chunks/{name}", f"{self.s3.bucket}/aside"
        self.s3.rclone("moveto", path, aside)
        status, output = self.machines.paste(self.cluster.nodes[0], RESTORE)
        assert status != 0 and "heap (kept1)" in output, f"a restore without {name} ended with {status}:\n{output}"
        assert not self.cluster.running, "a node was started after a failed restore"
        self.s3.rclone("moveto", aside, path)

    def has_three_voters(self) -> bool:
        members = self.connection.send("GET", "/v1/cluster").json()["members"]
        return sorted(member["role"] for member in members) == ["follower", "follower", "leader"]

    def backups(self) -> dict:
        """The leader's view, after a linearizable read has brought it up to date."""
        leader = Connection([self.cluster.wait_leader(timeout=PATIENCE_SECONDS)], self.access)
        leader.read("/v1/kv/shared/0")
        return leader.send("GET", "/v1/cluster").json()["backups"]

    def objects(self, folder: str) -> set[str]:
        return set(self.s3.rclone("lsf", f"{self.repository}/{folder}").decode().split())
