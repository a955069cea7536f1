"""raftctl changes and raftctl undo. Most nodes here have their whole log, so they need no backup."""

import json
from base64 import b64encode

import pytest
from testbed.support.continuous import moment_between_writes, wait_restorable
from testbed.support.etcd import call
from testbed.support.exports import log
from testbed.support.heaps import noise, store
from testbed.support.waiting import eventually


@pytest.fixture(autouse=True)
def no_repository(raftctl):
    del raftctl.environment["RAFTCTL_REPO"]


def changes(raftctl, *words):
    rows = map(json.loads, raftctl("changes", *words, "--output=json").data.splitlines())
    return [(row["revision"], row["change"], row["kind"], row["count"], row["name"]) for row in rows]


def undo(raftctl, *words, status=0):
    """The result for each name."""
    return {item["name"]: item["result"] for item in raftctl.json("undo", *words, status=status)["items"]}


def load(raftctl, records):
    raftctl("import", "-", stdin="".join(json.dumps(record) + "\n" for record in records).encode())


@pytest.mark.extended
def test_changes_lists_what_destroyed_data(raftctl, data):
    for name in ("a1", "a2", "b1", "b2", "b3"):
        data.write(name, 1, 2, 3)
        data.put(name)
    data.send("DELETE", "sessions/absent")
    overwrite = (data.put("a1", "new"), "overwrite", "key", 1, "a1")
    rows = [
        (data.write("a1", truncate=2), "truncate", "conversation", 1, "a1"),
        (data.delete("sessions/a2/entries?before=1"), "trim", "conversation", 1, "a2"),
        (data.delete("kv/a2"), "delete", "key", 1, "a2"),
    ]
    assert changes(raftctl) == rows
    since = moment_between_writes()
    later = [
        (data.delete("sessions?prefix=b"), "delete-prefix", "conversation", 3, "b"),
        (data.delete("kv?prefix=b"), "delete-prefix", "key", 3, "b"),
    ]
    assert changes(raftctl, "--since", since) == later
    assert changes(raftctl, "--prefix=a", "--overwrites") == [overwrite, *rows]
    assert [row[3] for row in changes(raftctl, "--prefix=b2")] == [1, 1]
    assert "found no such change" in raftctl("changes", "--prefix=c").errors


@pytest.mark.nightly(job="backups")
def test_the_batches_of_a_prefix_delete_are_one_change(raftctl, data):
    load(raftctl, [record for number in range(1100) for record in log(f"k{number}", number)])
    before = raftctl.contents()
    batches = [data.delete("sessions?prefix=k") for _ in range(2)]
    assert changes(raftctl) == [(batches[0], "delete-prefix", "conversation", 1100, "k")]
    assert f"began at revision {batches[0]}" in raftctl("undo", batches[1], "--dry-run", status=1).errors
    raftctl("undo", batches[0])
    assert raftctl.contents() == before


@pytest.mark.smoke
def test_unchanged_items_return_whole_and_undo_can_be_repeated(raftctl, data):
    load(raftctl, log("chat", "one", {"two": [2]}, state={"title": "Trip"}, ttl=86400))
    data.send("POST", "sessions/chat/fork", to="chat-fork", through=0)
    data.write("chat-closed", "last", close=True)
    data.write("chat-earlier", "deleted on purpose")
    data.delete("sessions/chat-earlier")
    before = raftctl("export").data
    accident = data.delete("sessions?prefix=chat")
    names = ["chat", "chat-closed", "chat-fork"]

    assert undo(raftctl, accident, "--dry-run") == dict.fromkeys(names, "restored")
    assert raftctl.contents() == {}
    assert undo(raftctl, accident) == dict.fromkeys(names, "restored")
    assert raftctl("export").data == before
    assert undo(raftctl, accident) == dict.fromkeys(names, "unchanged")

    data.write("chat", "continued")
    data.delete("sessions/chat-fork")
    assert undo(raftctl, accident) == {"chat": "unchanged", "chat-closed": "unchanged", "chat-fork": "deleted_again"}
    assert raftctl.contents() == {"sessions/chat": ["one", {"two": [2]}, "continued"], "sessions/chat-closed": ["last"]}


@pytest.mark.extended
def test_a_log_without_entries_returns_and_stays(raftctl, data):
    data.write("new", set={"title": "Trip"})
    data.write("trimmed", 1, 2)
    data.delete("sessions/trimmed/entries?before=2")
    before = raftctl("export").data
    accident = [data.delete("sessions/new"), data.delete("sessions/trimmed")]
    for result in ("restored", "unchanged"):
        assert undo(raftctl, *accident) == {"new": result, "trimmed": result}
        assert raftctl("export").data == before


def test_an_item_that_was_written_again_is_kept(raftctl, data):
    data.write("p-chat", "old")
    data.put("p-key", "old")
    accident = [data.delete("sessions?prefix=p-"), data.delete("kv?prefix=p-")]
    data.write("p-chat", "new")
    data.put("p-key", "new")
    current = raftctl.contents()
    assert undo(raftctl, *accident, status=3) == {"p-chat": "written_again", "p-key": "written_again"}
    assert raftctl.contents() == current
    for result in ("copied", "unchanged"):
        assert undo(raftctl, *accident, "--prefix=p-", "--to-prefix=q-") == {"p-chat": result, "p-key": result}
        assert raftctl.contents() == current | {"sessions/q-chat": ["old"], "kv/q-key": "old"}


@pytest.mark.extended
def test_a_later_delete_counts_even_if_it_found_nothing(raftctl, data):
    for name in ("p-deleted", "p-cleared", "p-group-1", "p-kept"):
        data.write(name, "text")
    data.put("p-key")
    accident = [data.delete("sessions?prefix=p-"), data.delete("kv?prefix=p-")]
    for path in ("sessions/p-deleted", "sessions?prefix=p-group", "kv/p-key", "kv/p-kept"):
        data.send("DELETE", path)
    data.write("p-cleared", truncate=0)
    skipped = dict.fromkeys(["p-deleted", "p-cleared", "p-group-1", "p-key"], "deleted_again")
    assert undo(raftctl, *accident, "--to-prefix=q-") == skipped | {"p-kept": "restored"}
    assert raftctl.contents() == {"sessions/p-cleared": [], "sessions/p-kept": ["text"]}


@pytest.mark.nightly(job="backups")
def test_expired_and_leased_items_are_skipped(raftctl, data):
    call(data.caller, "lease/grant", ID=7, TTL=600)
    call(data.caller, "kv/put", key=b"p-leased", lease=7)
    data.put("p-long?ttl=600")
    for _ in range(10):
        data.put("p-key?ttl=2")
        data.write("p-chat", "text", ttl=2)
        logs = data.send("DELETE", "sessions?prefix=p-")
        keys = data.send("DELETE", "kv/p-key")
        if logs["deleted"] and keys["deleted"]:
            break
    accident = [logs["revision"], keys["revision"], data.delete("kv?prefix=p-")]
    expected = {"p-chat": "expired", "p-key": "expired", "p-leased": "leased", "p-long": "restored"}
    eventually("the TTLs to pass", lambda: undo(raftctl, *accident, "--dry-run") == expected, 60)
    assert undo(raftctl, *accident) == expected
    (record,) = map(json.loads, raftctl("export").data.splitlines()[1:-1])
    assert record["key"] == "p-long" and 0 < record["ttl"] < 600


@pytest.mark.ci
@pytest.mark.extended
def test_truncations_trims_and_overwrites_are_undone(raftctl, data):
    for name in ("truncated", "rewritten", "trimmed", "retitled"):
        data.write(name, 1, 2, 3, set={"title": "old"})
    data.put("key", "old")
    before = raftctl("export").data
    accident = [
        data.write("truncated", truncate=1),
        data.write("rewritten", "summary", truncate=0),
        data.delete("sessions/trimmed/entries?before=2"),
        data.write("retitled", set={"title": "new"}),
        data.put("key", "new"),
    ]
    assert list(undo(raftctl, *accident).values()) == ["restored"] * 5
    assert raftctl("export").data == before
    assert list(undo(raftctl, *accident).values()) == ["unchanged"] * 5


@pytest.mark.extended
def test_a_truncated_log_that_has_grown_is_not_overwritten(raftctl, data):
    data.write("chat", 1, 2, 3)
    accident = data.write("chat", truncate=1)
    data.write("chat", "new")
    assert undo(raftctl, accident, status=3) == {"chat": "written_again"}
    assert raftctl.contents() == {"sessions/chat": [1, "new"]}


@pytest.mark.extended
def test_a_range_delete_of_etcd_with_binary_keys_is_undone(raftctl, data):
    for name in (b"a", b"b\0\xff", b"b\xc3", b"d"):
        assert call(data.caller, "kv/put", key=name, value=name + bytes(range(256))).status == 200
    before = raftctl("export").data
    assert call(data.caller, "kv/deleterange", key=b"a", range_end=b"d").json()["deleted"] == "3"
    ((revision, *row),) = changes(raftctl)
    assert row == ["delete-range", "key", 3, "a"]
    items = raftctl.json("undo", revision)["items"]
    assert b64encode(b"b\xc3").decode() in [item.get("name_base64") for item in items]
    assert raftctl("export").data == before


@pytest.mark.extended
def test_a_range_of_revisions_includes_only_matching_removals(raftctl, data):
    for name in ("p-1", "p-2", "p-before", "p-after", "other"):
        data.write(name, name)
    data.put("p-key", "old")
    data.delete("sessions/p-before")
    first = data.delete("sessions/p-1")
    data.delete("sessions/other")
    data.put("p-key", "new")
    last = data.delete("sessions/p-2")
    data.delete("sessions/p-after")
    assert undo(raftctl, f"{first}-{last}", "--prefix=p-") == {"p-1": "restored", "p-2": "restored"}
    assert raftctl.contents() == {"sessions/p-1": ["p-1"], "sessions/p-2": ["p-2"], "kv/p-key": "new"}
    assert undo(raftctl, f"{first}-{last}", "--prefix=p-", "--overwrites")["p-key"] == "restored"
    assert raftctl.contents()["kv/p-key"] == "old"


@pytest.mark.extended
def test_heaps_and_revisions_without_a_loss_are_reported(raftctl, data, node):
    store(node, "heap", noise(1, 100))
    accident = data.delete("heaps/heap")
    assert raftctl.json("undo", accident, status=1)["heaps"] == [{"kind": "heap", "name": "heap"}]
    harmless = data.put("new")
    assert "see raftctl changes" in raftctl("undo", harmless, status=2).errors
    assert "does not exist" in raftctl("undo", harmless + 1000, status=1).errors


@pytest.mark.nightly(job="backups")
def test_a_purge_or_a_gap_after_the_accident_needs_force(raftctl, data, node):
    raftctl.environment["RAFTCTL_REPO"] = str(raftctl.repository)
    shipper = raftctl.follow()
    wait_restorable(node)
    data.write("before-purge", "text")
    purged = data.delete("sessions/before-purge")
    raftctl("purge")
    assert "a purge was requested" in raftctl("undo", purged, status=1).errors
    assert undo(raftctl, purged, status=1) == {"before-purge": "restored"} and raftctl.contents() == {}
    raftctl("undo", purged, "--force")

    data.write("before-gap", "text")
    hidden = data.delete("sessions/before-gap")
    wait_restorable(node, hidden)
    shipper.close()
    raftctl("backup", "--unschedule")
    data.put("unshipped")
    raftctl("purge")
    errors = raftctl("undo", hidden, status=1).errors
    assert "was not shipped" in errors and "add --force" in errors
    assert "sessions/before-gap" not in raftctl.contents()
    raftctl("undo", hidden, "--force")
    assert raftctl.contents("--only=sessions") == {"sessions/before-gap": ["text"], "sessions/before-purge": ["text"]}

    del raftctl.environment["RAFTCTL_REPO"]
    unrecoverable = data.delete("kv/unshipped")
    assert changes(raftctl, "--prefix=unshipped") == [(unrecoverable, "delete", "key", None, "unshipped")]
    assert "needs a backup" in raftctl("undo", unrecoverable, status=1).errors


def test_the_work_of_job_queues_is_reversed_only_on_request(raftctl, data, random):
    jobs, others = [f"queues/mail/jobs/{number}" for number in range(4)], ["accounts/ada", "queue", "users/ada"]
    for name in jobs + others:
        data.put(name)
    before = raftctl.contents()
    revisions = {}
    for name in random.sample(jobs + others, len(jobs + others)):
        if name == jobs[-1]:
            revisions[name] = data.delete(f"kv?prefix={name}")
        else:
            revisions[name] = data.send("POST", "txn", then=[{"delete": {"key": name}}])["revision"]
    whole = f"{min(revisions.values())}-{max(revisions.values())}"
    assert "--prefix queues/" in raftctl("undo", revisions[jobs[0]], status=2).errors
    assert undo(raftctl, whole, "--prefix=q", "--dry-run") == {"queue": "restored"}
    assert raftctl.json("undo", whole, "--overwrites")["skipped_queue_keys"] == len(jobs)
    assert set(raftctl.contents()) == {f"kv/{name}" for name in others}
    assert undo(raftctl, whole, "--prefix=queues/mail/") == dict.fromkeys(jobs, "restored")
    assert raftctl.contents() == before


def test_a_deleted_queue_returns_without_the_jobs_that_have_finished_since(raftctl, data):
    for name in "running", "waiting":
        data.put(f"queues/mail/jobs/{name}")
    first, last = data.delete("kv?prefix=queues/mail/"), data.delete("kv/queues/mail/jobs/running")
    expected = {"queues/mail/jobs/running": "deleted_again", "queues/mail/jobs/waiting": "restored"}
    assert undo(raftctl, f"{first}-{last}") == expected
