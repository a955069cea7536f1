"""`raftctl jobs`."""

import json
from urllib.parse import quote

import pytest
from testbed.support.callers import api
from testbed.support.streams import write
from testbed.support.tokens import new_caller, require_tokens

QUEUE = "/v1/queues/mail"


def post(caller, target, **document):
    answer = caller.ask("POST", QUEUE + target, json=document)
    assert answer.status == 200, answer
    return answer.json()


def start(caller, id):
    """Adds a job to a queue without due jobs, and claims it. Returns its lease."""
    post(caller, "/jobs", jobs=[{"id": id, "data": {"to": id}}])
    [job] = post(caller, "/claim", worker="worker-1", lease_ttl=3600)["jobs"]
    return job["lease"]


def fail(caller, id, reason):
    outcome = {"id": id, "token": start(caller, id)["token"], "result": "fatal", "reason": reason}
    post(caller, "/claim", worker="worker-1", count=0, outcomes=[outcome])


def listed(raftctl, *options):
    lines = raftctl("jobs", "list", "mail", "-o", "json", *options).data.splitlines()
    return [(job["id"], job["state"]) for job in map(json.loads, lines)]


def rows(result):
    return [line.split() for line in result.data.decode().splitlines()]


@pytest.fixture
def caller(raftctl, member):
    raftctl.connect(member)
    return api(member)


def test_queues_and_jobs_are_listed_by_state(raftctl, caller, member):
    assert raftctl("jobs").data == b""
    fail(caller, "a/failed", "no mailbox")
    start(caller, "b/running")
    post(caller, "/jobs", jobs=[{"id": "a/waiting", "data": 1}, {"id": "b/delayed", "data": 2, "delay": 36_000}])
    assert rows(raftctl("jobs"))[1][:6] == ["mail", "1", "1", "1", "1", "1"]
    for words in ["jobs", "-o", "json"], ["-o", "json", "jobs"], ["jobs", "queues", "-ojson"]:
        assert raftctl(*words).json()["failed"] == 1
    states = ["waiting", "delayed", "running", "failed"]
    assert [state for _, state in listed(raftctl)] == states
    assert listed(raftctl, "--state", "failed") == [("a/failed", "failed")]
    assert [id for id, _ in listed(raftctl, "--prefix", "b/")] == ["b/delayed", "b/running"]
    table = rows(raftctl("jobs", "list", "mail"))
    assert [row[1] for row in table] == ["STATE", *states]
    assert table[2][2] == "in" and "worker-1" in table[3] and table[4][-2:] == ["no", "mailbox"]


def test_a_long_list_is_cut_only_with_a_notice(raftctl, caller):
    for part in range(2):
        post(caller, "/jobs", jobs=[{"id": f"{part}-{number}", "data": 0} for number in range(600)])
    assert len(set(listed(raftctl))) == 1200
    result = raftctl("jobs", "list", "mail")
    assert len(rows(result)) == 101 and "more waiting jobs" in result.errors


def test_only_a_failed_job_is_retried(raftctl, caller):
    fail(caller, "a/1", "no mailbox")
    raftctl("jobs", "retry", "mail", "a/1")
    job = raftctl.json("jobs", "show", "mail", "a/1")
    assert (job["state"], job["retries"], job["data"]) == ("waiting", 1, {"to": "a/1"})
    assert "is waiting" in raftctl("jobs", "retry", "mail", "a/1", status=1).errors
    for command in "show", "retry", "cancel":
        assert "has no job a" in raftctl("jobs", command, "mail", "a", status=2).errors


def test_cancel_ends_exactly_one_job_and_its_lease(raftctl, caller):
    lease = start(caller, "a")
    post(caller, "/jobs", jobs=[{"id": id, "data": 0} for id in ("ab", "abc")])
    for id in "a", "ab":
        assert raftctl.json("jobs", "cancel", "mail", id) == {"ok": True}
    assert caller.ask("GET", f"/v1/leases/{quote(lease['name'], safe='')}").status == 404
    assert [row[:2] for row in rows(raftctl("jobs", "list", "mail"))[1:]] == [["abc", "waiting"], ["a", "cancelled"]]


def test_cancel_stops_the_reply_of_the_job(raftctl, caller):
    log = quote("chat/@raftd/replies/r1", safe="")
    write(caller, log)
    record = {"data": 0, "reply": {"conversation": "chat", "id": "r1", "framework": False}}
    assert caller.put("queues/mail/jobs/a", json.dumps(record)).status == 201
    assert caller.put(f"queues/mail/live/ready/{0:016}/a", "{}").status == 201
    raftctl("jobs", "cancel", "mail", "a")
    closed = caller.ask("GET", f"/v1/sessions/{log}").json()["closed"]
    assert closed == {"reason": "stopped: its job was cancelled", "stopped": True}


def test_the_texts_of_users_are_escaped_and_data_is_exact(raftctl, caller):
    text = "a\x1b[2J\n\x9bforged"
    fail(caller, text, text)
    for words in ["list", "mail"], ["show", "mail", text], ["retry", "mail", text], ["cancel", "mail", text]:
        output = raftctl("jobs", *words).data.decode()
        assert r"a\u{1b}[2J\n\u{9b}forged" in output and not {"\x1b", "\x9b"} & set(output)
    body = '{"jobs": [{"id": "a", "data": [123456789012345678901234567890,\n"\\ud800"]}]}'
    assert caller.ask("POST", f"{QUEUE}/jobs", body, {"Content-Type": "application/json"}).status == 200
    [line] = raftctl("jobs", "show", "mail", "a", "-o", "json").data.splitlines()
    assert json.loads(line)["data"] == json.loads(body)["jobs"][0]["data"]


def test_a_token_that_only_reads_cannot_cancel(raftctl, caller, member):
    start(caller, "a")
    token = new_caller(require_tokens(member), "viewer", read=["kv/queues/mail/*"]).access.token
    raftctl("jobs", "show", "mail", "a", RAFTCTL_TOKEN=token)
    raftctl("jobs", "cancel", "mail", "a", status=77, RAFTCTL_TOKEN=token)
