"""A restore takes the data back, but neither the tokens nor the revisions."""

import pytest
from testbed.support.backups import flip_bit, target
from testbed.support.callers import api
from testbed.support.continuous import Data, moment_between_writes, segment_with
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually


def wait_shipped(admin, revision):
    def shipped():
        backups = admin.ask("GET", "/v1/cluster").json()["backups"] or {}
        return (backups.get("continuous") or {}).get("revision") or 0

    eventually(f"revision {revision} to be restorable", lambda: shipped() >= revision, 150)


def reads(node, secrets):
    return {name: api(node, secret).get("key").status == 200 for name, secret in secrets.items()}


@pytest.mark.parametrize("is_shipped", [True, False], ids=["log", "backups"])
def test_every_moment_gets_the_newest_tokens(raftctl, data, node, spare, random, is_shipped):
    data.put("key", "0")
    raftctl("backup")
    moments = [("0", ["--backup", raftctl.listed("repo")[0]]), ("0", ["--before", moment_between_writes()])]
    admin = require_tokens(node)
    raftctl.environment["RAFTCTL_TOKEN"] = admin.access.token
    data = Data(node, admin.access.token)
    if is_shipped:
        raftctl.follow()
        wait_shipped(admin, data.put("key", "0"))
    secrets, names = {"none": None}, []
    for number, action in enumerate(["create", "create", *random.sample(["create", "rotate"], 2), "revoke"], 1):
        revision = data.put("key", str(number))
        if is_shipped:
            moments.append((str(number), random.choice([["--revision", revision], ["--at", moment_between_writes()]])))
        if action == "create":
            names.append(f"token{number}")
            secrets[number] = new_caller(admin, names[-1], read=["*"]).access.token
        elif action == "rotate":
            secrets[number] = raftctl.json("token", "rotate", random.choice(names), "--overlap=0")["token"]
        else:
            raftctl("token", "revoke", random.choice(names))
        if random.random() < 0.3:
            raftctl("backup")
    last = data.put("key", "last")
    wait_shipped(admin, last) if is_shipped else raftctl("backup")
    expected = reads(node, secrets)
    for value, words in [*moments[:2], *random.sample(moments[2:], len(moments[2:]) // 2)]:
        raftctl.restore(spare, *words)
        assert reads(spare, secrets) == expected, words
        assert api(spare, admin.access.token).get("key").text == value


def test_a_revocation_after_a_damaged_segment_counts(raftctl, data, node, spare):
    admin = require_tokens(node)
    raftctl.environment["RAFTCTL_TOKEN"] = admin.access.token
    data, leaked = Data(node, admin.access.token), new_caller(admin, "leaked", read=["*"]).access.token
    shipper = raftctl.follow()
    revisions = []
    for _ in range(3):
        revisions.append(data.put("key"))
        wait_shipped(admin, revisions[-1])
    raftctl("token", "revoke", "leaked")
    wait_shipped(admin, data.put("key"))
    shipper.close()
    flip_bit(segment_with(raftctl.repository, revisions[2]).path)
    assert "check raftctl token list" in raftctl.restore(spare, "--revision", revisions[1]).errors
    assert api(spare, leaked).get("key").status == 401


def test_a_restore_never_disables_authentication(raftctl, data, node, spare):
    data.put("key")
    raftctl.environment["RAFTCTL_TOKEN"] = token = require_tokens(node).access.token
    raftctl("backup")
    raftctl("token", "open", "--yes")
    del raftctl.environment["RAFTCTL_TOKEN"]
    raftctl("backup")
    raftctl.restore(spare, "--backup", raftctl.listed("repo")[0])
    assert reads(spare, {"none": None, "deleted": token}) == {"none": False, "deleted": False}


def test_each_restore_continues_above_all_earlier_ones(raftctl, data, spare, random):
    """Also from the backup of a cluster that was just restored."""
    data.put("key")
    raftctl("backup", "0")
    raftctl.connect(spare)
    highest = 0
    for number, file in enumerate([0, 0, 2, 2, random.randrange(5)], 1):
        raftctl.restore(spare, file)
        lease = Data(spare).send("PUT", "leases/lock", owner=str(number), ttl=600)
        assert highest < lease["token"] < 2**53
        highest = Data(spare).delete("leases/lock?token=" + str(lease["token"]))
        raftctl("backup", number)
    spare.kill()
    spare.wipe()
    assert raftctl.json("restore", "0", *target(spare), "--bump-revision=2000000000")["revision"] > highest
