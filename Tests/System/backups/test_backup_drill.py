"""The commands of docs/operations/backup.md, and the runbook's restore, on three machines and an S3 server.

Three nodes with TLS and tokens take writes, ship their log and are backed up three times; the leader and the shipper
are killed during the last backup. After a prune all disks are deleted, and the cluster is restored from the bucket and
grown to three nodes."""

import hashlib
import os
import random
import re
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

import pytest
from testbed import manual
from testbed.client import Access, Client
from testbed.links import HUB, Network
from testbed.machines.machine import Machine, localized
from testbed.machines.services import NODE, SHIPPER
from testbed.node import Node
from testbed.operations import rclone_configuration
from testbed.s3 import S3Server, install_moto
from testbed.support.conda import require_conda
from testbed.support.waiting import eventually
from testbed.workload import BackgroundWriter, Connection, Model

pytestmark = [pytest.mark.root, pytest.mark.debian("e2fsprogs", "iproute2", "rclone")]

BACKUP = "raftctl backup\n"
FOLLOW = "enable --now raftd-backup-follow"
RESTORE = "raftctl restore"
# The timeouts are long enough that a loaded machine causes no elections of its own.
SETTINGS = {"sweep-interval": 200, "election-timeout-min": 1500, "election-timeout-max": 2500}
SUSPENDING_RCLONE = """#!/bin/bash
if [[ " $* " == *" copyto "* && ${*: -1} == */indexes/* && -e ~/suspend ]]; then
    mv ~/suspend ~/suspended
    while [[ -e ~/suspended ]]; do sleep 0.1; done
fi
exec /usr/bin/rclone "$@"
"""
"""Suspends a backup that writes its index: it has the snapshot then, and has not downloaded any contents."""


@pytest.fixture(params=["moto", pytest.param("minio", marks=pytest.mark.nightly(job="backups"))])
def drill(request, programs, tmp_path, cleanup):
    # Nothing can be downloaded from inside the namespaces.
    if request.param == "minio":
        require_conda("minio", [os.environ.get("MINIO_BINARY") or "minio"], ["minio-server"])
    else:
        install_moto()
    network = cleanup.enter_context(Network(3))
    s3 = cleanup.enter_context(S3Server(tmp_path / "s3", request.param, HUB))
    machines = [
        cleanup.enter_context(Machine(tmp_path / f"db{number}", site, programs, SETTINGS, "BACKUP_INTERVAL=1s\n"))
        for number, site in enumerate(network.sites, 1)
    ]
    return Drill(machines, s3, tmp_path)


def test_a_secured_cluster_is_restored_from_the_bucket_alone(drill):
    with BackgroundWriter(Connection(list(drill.nodes.values()), drill.access)) as writer:
        drill.model.write(drill.connection, 1, drill.chance)
        # The shipper takes the first backup. Only one runs at a time, since each might take one.
        drill.machines[0].run(drill.block(FOLLOW))
        drill.follow("restorable through")
        drill.model.write(drill.connection, 2, drill.chance)
        drill.follow(BACKUP)
        drill.model.write(drill.connection, 3, drill.chance)
        drill.follow("raftctl verify raftd.backup")
        drill.back_up_through_leader_loss()
    drill.wait_shipped()
    drill.prune()
    drill.lose_disks()
    drill.fail_to_restore()
    drill.follow(RESTORE)
    drill.follow("systemctl restart raftd")
    eventually("three voters", drill.has_three_voters)
    drill.follow("raftctl members")
    for node in drill.nodes.values():
        connection = Connection([node], drill.access)
        assert list(drill.model.differences(connection)) == [], node.node_id
        assert list(writer.differences(connection, len(writer.acknowledged))) == [], node.node_id
        for port, path in ((node.client_port, "/v1/kv/shared/0"), (node.cluster_port, "/v1/tokens")):
            with Client(port, 120, node.site.host, replace(drill.access, token=None)) as client:
                assert client.get(path).status == 401, node.node_id
    for machine in drill.machines:
        process = machine.services.process(NODE)
        machine.services.stop(NODE)
        assert (process.returncode, machine.services.crashes) == (0, []), machine.name


class Drill:
    def __init__(self, machines: list[Machine], s3: S3Server, folder: Path):
        self.machines = machines
        self.s3 = s3
        self.repository = f"{s3.bucket}/raftd"
        self.chance = random.Random(1)
        self.model = Model()
        authority, token = folder / "cluster.pem", folder / "admin.token"
        self.nodes = {
            each: Node(each.name, 7001, 8001, [], each.disk.path, Path(os.devnull), each.site, authorities=authority)
            for each in machines
        }
        """For requests only: the machines run the processes."""
        machines[0].run(f"raftctl cert new {authority}")
        for machine in machines:
            self.install(machine, authority)
        self.leader().run(f"umask 077\nraftctl token create admin --admin --timeout=60 >{token}")
        for machine in machines:
            machine.profile += f"export RAFTCTL_ENDPOINTS={self.nodes[machine].cluster_address}\n"
            machine.profile += f"export RAFTCTL_CA={authority} RAFTCTL_TOKEN_FILE={token} RAFTCTL_STALL_TIMEOUT=1h\n"
        self.access = Access(authority, token.read_text().strip())
        self.connection = Connection(list(self.nodes.values()), self.access)

    def install(self, machine: Machine, authority: Path) -> None:
        (machine.settings / "rclone.conf").write_text(rclone_configuration(self.s3.remote))
        (machine.home / "rclone").write_text(SUSPENDING_RCLONE)
        (machine.home / "rclone").chmod(0o700)
        machine.profile = self.block("export RAFTCTL_REPO=", "install") + "PATH=~:$PATH\n"
        peers = ",".join(f"{each.name}@{each.site.host}" for each in self.machines)
        machine.run(f"raftctl setup --peers {peers} --ca {authority}\nsystemctl start raftd")

    def block(self, text: str, *pages: str) -> str:
        """The only block that contains `text`. Its first line names the machines."""
        blocks = [
            each for page in pages or ("backup", "runbook") for each in manual.blocks(f"docs/operations/{page}.md")
        ]
        (found,) = (each for each in blocks if text in each)
        return localized(found, self.machines, self.s3.bucket)

    def follow(self, text: str) -> None:
        """Runs the block on the machines that it names. Each line must succeed, and print what the page shows."""
        where, _, commands = self.block(text).partition("\n")
        for machine in self.machines:
            if machine.name in where or not re.search(r"db\d", where):
                machine.run(commands)

    def running(self) -> list[Machine]:
        return [machine for machine in self.machines if machine.services.is_enabled(NODE)]

    def leader(self) -> Machine:
        def agreed():
            names = {(self.nodes[machine].status() or {}).get("leader_id") for machine in self.running()}
            return next((machine for machine in self.running() if names == {machine.name}), None)

        return eventually("one leader", agreed)

    def kill_shippers(self) -> None:
        for machine in self.machines:
            machine.services.kill(SHIPPER)

    def wait_shipped(self) -> None:
        """Until every acknowledged write can be restored. Then kills the shippers."""
        revision = self.connection.send("GET", "/v1/kv?limit=1").json()["revision"]
        eventually("the log", lambda: self.backups()["continuous"]["revision"] >= revision)
        self.kill_shippers()

    def back_up_through_leader_loss(self) -> None:
        # On the leader's machine, so that raftctl loses the only endpoint that it was given.
        machine = self.leader()
        (machine.home / "suspend").touch()
        suspended = machine.home / "suspended"
        with ThreadPoolExecutor() as pool:
            backup = pool.submit(machine.run, self.block(BACKUP))
            try:
                eventually("the backup's index", lambda: suspended.exists() or backup.done())
                assert suspended.exists(), f"the backup finished before the leader was killed: {backup.result()}"
                self.kill_leader()
            finally:
                suspended.unlink(missing_ok=True)
            backup.result()
        self.wait_for_holds(0)
        state = self.backups()
        assert state["last"]["location"] == self.repository, f"the backup was not recorded: {state}"

    def kill_leader(self) -> None:
        """Runs while the backup has its snapshot but no contents. Then turns those contents into garbage."""
        leader = self.leader()
        self.wait_for_holds(1)
        assert len(self.objects("backups")) == 2, "the third backup is already complete"
        leader.services.kill(NODE)
        self.kill_shippers()
        self.leader().run(self.block(FOLLOW))
        self.model.write(self.connection, 4, self.chance)
        self.wait_for_garbage_collection()
        assert self.backups()["running"] == 1, "the hold has not survived the leader change"

    def wait_for_holds(self, count: int) -> None:
        """A node caches its report briefly."""
        eventually(f"{count} running backups", lambda: self.backups()["running"] == count)

    def wait_for_garbage_collection(self) -> None:
        """Until each running node has collected a chunk that became garbage after all earlier writes."""
        contents = self.chance.randbytes(1000)
        name = hashlib.sha256(contents).hexdigest()
        files = [self.nodes[machine].directory / "contents" / name for machine in self.running()]
        self.connection.send("PUT", "/v1/heaps/canary", contents)
        eventually("the canary's chunk", lambda: all(map(Path.exists, files)))
        self.connection.send("DELETE", "/v1/heaps/canary")
        eventually("garbage collection", lambda: not any(map(Path.exists, files)))

    def prune(self) -> None:
        backups, chunks = self.objects("backups"), self.objects("chunks")
        self.follow("raftctl prune")
        kept, needed = self.objects("backups"), self.objects("chunks")
        assert (len(backups), len(kept)) == (3, 2), f"the prune has kept {kept} of {backups}"
        assert needed < chunks, "the prune has removed no chunks"
        self.follow("raftctl backups")

    def lose_disks(self) -> None:
        """Only the bucket, the settings, the CA and a token remain."""
        for machine in self.machines:
            machine.wipe()
            (machine.home / "raftd.backup").unlink(missing_ok=True)
            machine.run('find "$TMPDIR" -mindepth 1 -delete')
        self.follow("systemctl stop raftd")

    def fail_to_restore(self) -> None:
        """While the bucket lacks a chunk, the manual's commands must stop before they start a node."""
        digest = hashlib.sha256(self.model.values["/v1/heaps/kept1"] or b"").hexdigest()
        (name,) = (name for name in self.objects("chunks") if digest in name)
        path, aside = f"{self.repository}/chunks/{name}", f"{self.s3.bucket}/aside"
        self.s3.rclone("moveto", path, aside)
        status, _, output = self.machines[0].paste(self.block(RESTORE))
        assert status != 0 and "heap (kept1)" in output, f"a restore without {name} ended with {status}:\n{output}"
        assert not self.running(), "a node was started after a failed restore"
        self.s3.rclone("moveto", aside, path)

    def has_three_voters(self) -> bool:
        members = self.connection.send("GET", "/v1/cluster").json()["members"]
        return sorted(member["role"] for member in members) == ["follower", "follower", "leader"]

    def backups(self) -> dict:
        """The leader's view, after a linearizable read has brought it up to date."""
        leader = Connection([self.nodes[self.leader()]], self.access)
        leader.read("/v1/kv/shared/0")
        return leader.send("GET", "/v1/cluster").json()["backups"]

    def objects(self, folder: str) -> set[str]:
        return set(self.s3.rclone("lsf", f"{self.repository}/{folder}").decode().split())
