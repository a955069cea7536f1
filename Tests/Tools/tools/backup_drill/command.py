"""Usage: scripts/prove/backup-drill [--server moto|minio] [--seed S]

Runs the commands of docs/operations/backup.md, and the runbook's restore, against an S3 server on loopback. Three nodes
with TLS and tokens take writes, ship their log and are backed up three times; the leader and the shipper are killed
during the last backup. After a prune all disks are deleted, and the cluster is restored from the bucket and grown to
three nodes. Exit status 1 if a command fails, an acknowledged write is not back, or a node serves a client without a
token.
"""

import argparse
import hashlib
import os
import random
import shutil
from dataclasses import replace
from pathlib import Path

from testbed.client import Access, Client
from testbed.cluster import Cluster
from testbed.node import Node, NodeFailure
from testbed.operator import Operator
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.s3 import DEFAULT_KIND, KINDS, S3Server

from tools.backup_drill.machines import Machines
from tools.backup_drill.workload import BackgroundWriter, Connection, Model

PATIENCE_SECONDS = 120.0
BACKUP = "raftctl backup\n"
FOLLOW = "enable --now raftd-backup-follow"
RESTORE = "raftctl restore"


def main() -> int:
    options = parse()
    os.umask(0o077)
    programs = Programs.find()
    folder = fresh_folder("backup-drill")
    operator = Operator(programs.raftctl, folder / "cluster.pem", folder / "admin.token")
    operator.run("cert", "new", operator.authorities)
    with (
        S3Server(folder / "s3", options.server) as s3,
        Cluster.on_free_ports(programs, folder, authorities=operator.authorities) as cluster,
    ):
        try:
            violations = Drill(cluster, operator, s3, options.seed).run()
        except NodeFailure as failure:
            violations = [str(failure)]
    return conclude(folder, violations + cluster.disorder)


def expect(condition: object, problem: str) -> None:
    if not condition:
        raise NodeFailure(problem)


class Drill:
    def __init__(self, cluster: Cluster, operator: Operator, s3: S3Server, seed: int):
        self.cluster = cluster
        self.s3 = s3
        self.repository = f"{s3.bucket}/raftd"
        self.machines = Machines(cluster, operator.authorities, operator.token, s3.bucket, s3.environment)
        self.chance = random.Random(seed)
        self.model = Model()
        self.killed: Node | None = None
        cluster.start(timeout=PATIENCE_SECONDS)
        leader = cluster.wait_leader(timeout=PATIENCE_SECONDS)
        founder = replace(operator, token=leader.operator_token)
        token = founder.run(
            "token", "create", "admin", "--admin", "--timeout=60", f"--endpoints={leader.cluster_address}"
        )
        operator.token.write_text(token)
        self.access = Access(operator.authorities, token)
        self.connection = Connection(cluster.nodes, self.access)

    def run(self) -> list[str]:
        """The violations. Raises NodeFailure if the drill cannot continue."""
        with BackgroundWriter(Connection(self.cluster.nodes, self.access)) as writer:
            self.model.write(self.connection, 1, self.chance)
            # The shipper takes the first backup. Only one runs at a time, since each might take one.
            self.machines.run(self.cluster.nodes[0], FOLLOW)
            self.machines.follow("restorable through")
            self.model.write(self.connection, 2, self.chance)
            self.machines.follow(BACKUP)
            self.model.write(self.connection, 3, self.chance)
            self.machines.follow("raftctl verify raftd.backup")
            self.back_up_through_leader_loss()
        expected, steps = self.model, writer.acknowledged
        self.wait_shipped()
        self.prune()
        self.lose_disks()
        self.fail_to_restore()
        self.machines.follow(RESTORE)
        self.machines.follow("systemctl restart raftd")
        self.cluster.wait_for("three voters", self.has_three_voters, PATIENCE_SECONDS)
        self.machines.follow("raftctl members")
        violations = []
        for node in self.cluster.nodes:
            connection = Connection([node], self.access)
            found = [*expected.differences(connection), *writer.differences(connection, steps), *self.open_ports(node)]
            violations += [f"{node.node_id}: {problem}" for problem in found]
        if not violations:
            print(
                f"restored from {self.s3.kind}: {len(expected.values) + steps + 1} keys and heaps, "
                f"{len(expected.sessions)} sessions, {len(expected.leases)} leases and {len(expected.etcd)} etcd keys "
                "are identical on 3 nodes, which demand tokens"
            )
        return violations

    def wait_shipped(self) -> None:
        """Until every acknowledged write can be restored. Then kills the shippers."""
        revision = self.connection.send("GET", "/v1/kv?limit=1").json()["revision"]
        self.cluster.wait_for("the log", lambda: self.backups()["continuous"]["revision"] >= revision, PATIENCE_SECONDS)
        self.machines.kill_shippers()

    def back_up_through_leader_loss(self) -> None:
        # On the leader's machine, so that raftctl loses the only endpoint that it was given.
        self.machines.run(self.cluster.wait_leader(timeout=PATIENCE_SECONDS), BACKUP, self.kill_leader)
        expect(self.killed, "the backup finished before the leader was killed")
        self.wait_for_holds(0)
        state = self.backups()
        expect(state["last"]["location"] == self.repository, f"the backup was not recorded: {state}")

    def kill_leader(self) -> None:
        """Runs while the backup has its snapshot but no contents. Then turns those contents into garbage."""
        leader = self.cluster.wait_leader(timeout=PATIENCE_SECONDS)
        self.wait_for_holds(1)
        expect(len(self.objects("backups")) == 2, "the third backup is already complete")
        leader.kill()
        self.killed = leader
        self.machines.kill_shippers()
        successor = self.cluster.wait_leader(timeout=PATIENCE_SECONDS)
        self.machines.run(successor, FOLLOW)
        self.model.write(self.connection, 4, self.chance)
        self.wait_for_garbage_collection()
        expect(self.backups()["running"] == 1, "the hold has not survived the leader change")
        print(f"killed the leader {leader.node_id} during the third backup; {successor.node_id} leads", flush=True)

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
        expect((len(backups), len(kept)) == (3, 2), f"the prune has kept {kept} of {backups}")
        expect(needed < chunks, "the prune has removed no chunks")
        self.machines.follow("raftctl backups")
        print(f"pruned 1 of 3 backups and {len(chunks - needed)} of {len(chunks)} chunks", flush=True)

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
        expect(status != 0 and "heap (kept1)" in output, f"a restore without {name} ended with {status}:\n{output}")
        expect(not self.cluster.running, "a node was started after a failed restore")
        self.s3.rclone("moveto", aside, path)

    def has_three_voters(self) -> bool:
        members = self.connection.send("GET", "/v1/cluster").json()["members"]
        return sorted(member["role"] for member in members) == ["follower", "follower", "leader"]

    def open_ports(self, node: Node) -> list[str]:
        found = []
        for port, path in ((node.client_port, "/v1/kv/shared/0"), (node.cluster_port, "/v1/tokens")):
            with Client(port, PATIENCE_SECONDS, access=replace(self.access, token=None)) as client:
                if (status := client.get(path).status) != 401:
                    found.append(f"GET {path} without a token: {status} instead of 401")
        return found

    def backups(self) -> dict:
        """The leader's view, after a linearizable read has brought it up to date."""
        leader = Connection([self.cluster.wait_leader(timeout=PATIENCE_SECONDS)], self.access)
        leader.read("/v1/kv/shared/0")
        return leader.send("GET", "/v1/cluster").json()["backups"]

    def objects(self, folder: str) -> set[str]:
        return set(self.s3.rclone("lsf", f"{self.repository}/{folder}").decode().split())


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    parser.add_argument(
        "--server",
        choices=KINDS,
        default=DEFAULT_KIND,
        help="moto is installed from PyPI; minio is taken from MINIO_BINARY or PATH (default: %(default)s)",
    )
    parser.add_argument("--seed", type=int, default=1, metavar="S", help="of the data (default: 1)")
    return parser.parse_args()


if __name__ == "__main__":
    run(main)
