"""The runbook's two disasters, under load. RAFTD_TEST_SEED repeats the choices of a run."""

import os
import re
import shutil
import time
from collections import defaultdict

import pytest
from testbed import manual
from testbed.archive import wait_archived
from testbed.paced_load import PacedLoad
from testbed.recorder import Background
from testbed.s3 import S3Server
from testbed.support.backups import files
from testbed.support.commands import output_of
from testbed.support.conda import require_conda
from testbed.support.continuous import Data, wait_restorable
from testbed.support.exports import encoded, log
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually
from testbed.workload import Connection

RUNBOOK = "docs/operations/runbook.md"
RATE = 1000
MOST_LOST_SECONDS = 15


class NumberedLoad(PacedLoad):
    """Each put has its own key."""

    async def write(self, client, count):
        return await client.request("PUT", f"/v1/kv/PLAIN-{count}", self.value)


@pytest.mark.nightly(job="backups")
def test_the_loss_of_all_machines_loses_only_seconds(raftctl, cluster, cleanup, tmp_path, random):
    require_conda("minio", [os.environ.get("MINIO_BINARY") or "minio"], ["minio-server"])
    server = cleanup.enter_context(S3Server(tmp_path / "s3", "minio"))
    raftctl.environment |= server.remote | {
        "RAFTCTL_REPO": "secret:",
        "RCLONE_CONFIG_SECRET_TYPE": "crypt",
        "RCLONE_CONFIG_SECRET_REMOTE": f"{server.bucket}/raftd",
        "RCLONE_CONFIG_SECRET_PASSWORD": server.rclone("obscure", "password").decode().strip(),
    }
    raftctl.connect(*cluster.nodes)
    shipper = raftctl.follow(interval=None)
    wait_restorable(cluster.nodes[0])

    began = time.monotonic()
    with NumberedLoad([node.client_port for node in cluster.nodes], RATE, connections=48) as load:
        count = random.randint(40 * RATE, 50 * RATE)
        eventually(f"{count} writes", lambda: len(load.acknowledged) >= count, 600)
        shipper.close()
        for node in cluster.nodes:
            node.kill()
        ended = time.monotonic()
    for node in cluster.nodes:
        node.wipe()
        node.peers = []
    shutil.rmtree(raftctl.environment["TMPDIR"], ignore_errors=True)

    raftctl.restore(cluster.nodes[0], "--latest")
    restored = raftctl.contents()
    lost = [put.ended for put in load.acknowledged if restored.get(f"kv/PLAIN-{put.name}") != put.value.decode()]
    seconds = ended - min(lost, default=ended)
    print(f"{len(load.acknowledged) / (ended - began):.0f} writes a second; lost {len(lost)}, of {seconds:.1f} s")
    assert seconds <= MOST_LOST_SECONDS
    assert not [path for path, stored in files(server.folder / "data").items() if b"PLAIN-" in stored]


def runbook_step(command):
    """The runbook's example that begins with this command, for `manual.checked`."""
    (block,) = (block for block in manual.blocks(RUNBOOK, "console") if block[2:].startswith(command))
    return block[2:].rstrip("\n").replace("\n", "\n#> ")


class Users:
    """They continue random chats. `messages` has what each chat was given."""

    def __init__(self, connection, messages, names, random):
        self.connection = connection
        self.messages = messages
        self.names = names
        self.random = random
        self.count = 0

    def step(self):
        name = self.random.choice(self.names)
        self.count += 1
        self.connection.send("POST", f"/v1/sessions/{name.replace('/', '%2F')}", {"append": [{"data": self.count}]})
        self.messages[name].append(self.count)


@pytest.mark.parametrize(
    "count",
    [pytest.param(200, marks=pytest.mark.extended), pytest.param(5000, marks=pytest.mark.nightly(job="backups"))],
)
def test_the_runbook_brings_back_deleted_chats(raftctl, started_cluster, tmp_path, count, random):
    cluster = started_cluster("--archive-after=0", count=3 if count > 1000 else 1)
    leader = cluster.wait_leader()
    admin = require_tokens(leader)
    janitor = new_caller(admin, "janitor", write=["sessions/*"])
    data = Data(leader, admin.access.token)
    raftctl.connect(*cluster.nodes)
    raftctl.environment["RAFTCTL_TOKEN"] = admin.access.token

    def shell(commands):
        logs = " ".join(str(node.log) for node in cluster.nodes)
        functions = f'raftctl() {{ "{raftctl.binary}" "$@" --timeout=90; }}; journalctl() {{ cat {logs}; }}'
        (tmp_path / "staging").mkdir(exist_ok=True)
        script = f"{functions}\n{manual.PRELUDE}\n{manual.checked(commands)}"
        return output_of("bash", "-c", script, env=raftctl.environment, seconds=900)

    def delete(name):
        data.send("DELETE", f"sessions/{name.replace('/', '%2F')}")
        del messages[name]

    # The runbook's examples name these.
    rewritten, deleted_before, deleted_after = "chats/acme/3", "chats/acme/17", "chats/acme/42"
    others = [f"chats/acme/{number}" for number in range(100, 100 + count + count // 20)]
    random.shuffle(others)
    unwanted = count // 20
    before, after, active = (
        [deleted_before, *others[:unwanted]],
        [deleted_after, *others[-unwanted:]],
        others[unwanted:][:50],
    )
    bystanders = [f"chats/other/{number}" for number in range(20)]
    names = [rewritten, deleted_before, deleted_after, *others, *bystanders]
    messages = {name: [f"{name} {random.randbytes(200).hex()}" for _ in range(random.randint(3, 9))] for name in names}

    # Half of the chats are in the backup, and half only in the log.
    for half in (names[::2], names[1::2]):
        raftctl("import", "-", stdin=encoded(record for name in half for record in log(name, *messages[name])))
        archived = wait_archived(leader)
        if half[0] == names[0]:
            raftctl.follow()
            wait_restorable(leader)
    assert archived > 0.9 * sum(len(message) for chat in messages.values() for message in chat)

    users = Users(Connection(cluster.nodes, admin.access), messages, active + bystanders, random)
    with Background().repeating(users.step, pause=0.02):
        for name in before:
            delete(name)
        raftctl("session", "delete", "--prefix", "chats/acme/", RAFTCTL_TOKEN=janitor.access.token)
        data.write("chats%2Facme%2F3", "written again")
        messages[rewritten].append("written again")
        for name in after:
            delete(name)
        assert len(raftctl.contents("--prefix=chats/acme/")) <= len(active) + 1

        shell(runbook_step("journalctl"))
        (revision,) = re.findall(r"(?m)^(\d+) .* delete-prefix ", shell(runbook_step("raftctl changes")))
        began = time.monotonic()
        printed = shell(runbook_step("raftctl undo").replace("undo 4711", f"undo {revision}"))
        print(f"undo took {time.monotonic() - began:.1f} s:", *re.findall(r"(?m)^restored .*", printed))

    # The copies have the older messages of a chat, and sort in the order of their loss.
    found = raftctl.contents()
    copies = sorted(path for path in found if path.startswith("sessions/recovered/"))
    joined = defaultdict(list)
    for path in [*copies, *(found.keys() - set(copies))]:
        joined[re.sub(r"^sessions/(recovered/)?|@\d+$", "", path)] += found[path]
    assert joined == messages
    assert {f"sessions/{name}" for name in re.findall(r"written again; was restored as (\S+)", printed)} == set(copies)
    assert found[f"sessions/{rewritten}"] == ["written again"]
