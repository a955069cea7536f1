"""The facts that clients get from the server: its version, dry runs, expanded watches and the fields of errors."""

import json
import socket
from contextlib import closing

import pytest
from testbed.ports import LOOPBACK
from testbed.support.callers import api, peer
from testbed.support.commands import output_of
from testbed.support.streams import Reader, bind, write
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually

LOG = "/v1/sessions/log"


def status_of(node):
    return api(node).ask("GET", "/raft/status").json()


def test_every_response_of_the_client_port_has_the_version(member):
    version = status_of(member)["version"]
    caller = api(member)
    requests = [
        (201, "PUT", "/v1/kv/a", "1"),
        (200, "HEAD", "/v1/kv/a", None),
        (404, "HEAD", "/v1/kv/b", None),
        (404, "GET", "/nowhere", None),
        (405, "GET", "/v1/txn", None),
        (415, "POST", LOG, "text"),
    ]
    for status, method, target, body in requests:
        answer = caller.ask(method, target, body)
        assert (answer.status, answer.headers.get("raftd-version")) == (status, version), target
    with closing(Reader(caller, "/v1/watch")) as watch:
        assert watch.response.getheader("Raftd-Version") == version
    with socket.create_connection((LOOPBACK, member.client_port), timeout=90) as connection:
        connection.sendall(b"no request\r\n\r\n")
        assert f"\r\nRaftd-Version: {version}\r\n".encode() in connection.recv(4096)
    assert f"raftd-version: {version}" in output_of(*caller.curl("/v1/kv/a"), "--http2-prior-knowledge")
    assert "raftd-version" not in peer(member).ask("GET", "/raft/status").headers
    require_tokens(member)
    answer = caller.get("a")
    assert (answer.status, answer.headers.get("raftd-version")) == (401, version)


def test_an_unknown_route_has_its_own_code_and_names_the_port(member):
    for port, caller in {"client": api(member), "cluster": peer(member)}.items():
        for method, body in ("GET", None), ("POST", "{}"):
            answer = caller.ask(method, "/v1/nowhere", body)
            assert (answer.status, answer.code, answer.json()["port"]) == (404, "unknown_route", port)
    assert api(member).get("absent").code == "not_found"


def test_errors_name_the_limit_and_its_option(started_node):
    limits = {
        "--max-value-size": 1024,
        "--max-append-size": 4096,
        "--max-session-size": 6000,
        "--max-heap-size": 1 << 20,
    }
    caller = api(started_node(*(str(word) for pair in limits.items() for word in pair)))
    write(caller, "log", "x" * 4000)
    requests = [
        ("too_large", "--max-value-size", "PUT", "/v1/kv/a", "x" * 2000),
        ("value_too_large", "--max-value-size", "POST", LOG, {"keys": [{"put": {"key": "a", "value": "x" * 2000}}]}),
        ("value_too_large", "--max-append-size", "POST", LOG, {"append": [{"data": "x" * 5000}]}),
        ("too_large", "--max-append-size", "POST", LOG, {"append": [{"data": "x" * 100_000}]}),
        ("log_too_large", "--max-session-size", "POST", LOG, {"append": [{"data": "x" * 4000}]}),
        ("heap_too_large", "--max-heap-size", "PUT", "/v1/heaps/a", "x" * (1 << 20)),
    ]
    for code, option, method, target, document in requests:
        answer = caller.ask(method, target, json=document)
        fields = answer.json()
        assert (answer.status, answer.code, fields["option"], fields["limit"]) == (413, code, option, limits[option])


def test_a_denial_names_the_missing_kind_of_rule_also_in_a_dry_run(member):
    caller = new_caller(require_tokens(member), "app", write=["sessions/log"])
    put = {"keys": [{"put": {"key": "a", "value": "1"}}]}
    requests = [
        ("kv", "POST", LOG, put),
        ("kv", "POST", f"{LOG}?dry_run=true", put),
        ("sessions", "POST", "/v1/sessions/other?dry_run=true", {}),
        ("heaps", "GET", "/v1/watch?heaps=", None),
        ("heaps", "GET", "/v1/heaps/a", None),
        ("leases", "GET", "/v1/leases", None),
        (None, "GET", "/v1/tokens", None),
    ]
    for resource, method, target, document in requests:
        answer = caller.ask(method, target, json=document)
        assert (answer.status, answer.code, answer.json().get("resource")) == (403, "forbidden", resource), target


def drawn_write(caller, random):
    """The headers and the body of a write that is often rejected, for any reason."""
    revision = caller.ask("GET", LOG).json().get("revision", 0)
    token = caller.ask("PUT", "/v1/leases/writer", json={"owner": "test", "ttl": 3600}).json()["token"]
    lease = {random.choice(["If-Lease", "End-Lease"]): f"writer;{token + (random.random() < 0.2)}"}
    headers = random.choice([{}, {}, {"If-Match": f'"{revision}"'}, {"If-Match": '"1"'}, {"If-None-Match": "*"}])
    members = {
        "append": (0.7, [{"data": "x" * random.choice([1, 1500, 3000, 5000])}]),
        "truncate": (0.2, random.randrange(4)),
        "set": (0.3, {"note": "x" * random.choice([1, 2000])}),
        "keys": (0.2, [{"put": {"key": "a", "value": "1"}}]),
        "staged": (0.2, {"id": "s", "count": random.choice([1, 1, 2])}),
        "writer": (0.1, True),
        "close": (0.05, True),
    }
    body = {name: value for name, (chance, value) in members.items() if random.random() < chance}
    if "staged" in body:
        caller.ask("POST", f"{LOG}/stage", json={"id": "s", "append": [{"data": 1}]})
    return headers | (lease if "writer" in body or random.random() < 0.2 else {}), body


def test_a_dry_run_at_any_node_predicts_the_write_and_changes_nothing(started_cluster, random):
    cluster = started_cluster("--max-append-size", "4096", "--max-session-size", "8000")
    callers = [api(node) for node in cluster.nodes]
    codes = set()
    for step in range(100):
        caller, checker = random.choice(callers), random.choice(callers)
        if step % 10 == 0:
            caller.ask("DELETE", LOG)
        headers, body = drawn_write(caller, random)
        headers["Idempotency-Key"] = f"write-{step}"
        before = caller.ask("GET", LOG)
        dry = checker.ask("POST", f"{LOG}?dry_run=true&info=true", headers=headers, json=body)
        assert caller.ask("GET", LOG).body == before.body
        real = caller.ask("POST", f"{LOG}?info=true", headers=headers, json=body)
        if real.status == 200:
            assert dry.json() == {
                "dry_run": True,
                "limit": 8000,
                "info": before.json() if before.status == 200 else None,
            }
            assert real.json()["info"] == checker.ask("GET", LOG).json()
        else:
            assert (dry.status, dry.json()) == (real.status, real.json()), (headers, body)
            codes.add(real.code)
    assert len(codes) >= 4, codes


def test_info_has_the_token_of_the_lease_with_the_name_of_the_log(member):
    admin = require_tokens(member)
    assert admin.ask("POST", f"{LOG}?info=true", json={}).json()["lease_token"] is None
    token = bind(admin, "log")
    closed = admin.ask("POST", f"{LOG}?info=true", json={"close": True}).json()
    assert (closed["lease_token"], closed["info"]["closed"]["stopped"]) == (token, True)
    limited = new_caller(admin, "app", write=["sessions/log"]).ask("POST", f"{LOG}?info=true", json={}).json()
    assert "info" in limited and "lease_token" not in limited


def test_a_dry_run_logs_nothing_and_checks_the_sizes_of_both_states(started_node):
    node = started_node("--max-state-size", "3MiB")
    caller = api(node)
    large = {"set": {"note": "x" * 600_000}}

    def is_unlogged():
        before = status_of(node)["commit_index"]
        assert caller.ask("POST", f"{LOG}?dry_run=true", json=large).json() == {"dry_run": True, "limit": None}
        return status_of(node)["commit_index"] == before

    # The node logs entries of its own after its start.
    eventually("a dry run without an entry", is_unlogged)
    write(caller, "log", **large)
    answer = caller.ask("POST", f"{LOG}?dry_run=true", json={"set": {"other": "x" * 600_000}})
    assert (answer.code, answer.json()["limit"]) == ("state_too_large", 1 << 20)
    assert any(caller.put(f"filler/{number}", "x" * 500_000).status == 507 for number in range(10))
    for query in "?dry_run=true", "":
        assert caller.ask("POST", f"/v1/sessions/other{query}", json=large).code == "quota_exceeded"
        assert caller.ask("POST", LOG + query, json={"unset": ["note"]}).status == 200


class Model:
    """A log, and the appends that a watch must report. An entry is a unique number."""

    def __init__(self, caller):
        self.caller, self.entries, self.next, self.appends = caller, {}, 0, []

    def extend(self, count, is_staged):
        values = range(len(self.appends), len(self.appends) + count)
        if is_staged:
            batch = {"id": "s", "first_index": self.next, "append": [{"data": value} for value in values]}
            assert self.caller.ask("POST", f"{LOG}/stage", json=batch).status == 200
            write(self.caller, "log", staged={"id": "s", "count": count})
        else:
            write(self.caller, "log", *values)
        self.entries.update(enumerate(values, self.next))
        self.appends += enumerate(values, self.next)
        self.next += count

    def drop(self, kind, random):
        index = random.randint(min(self.entries, default=self.next), self.next)
        if kind == "truncate":
            write(self.caller, "log", truncate=index)
            self.next = index
        else:
            assert self.caller.ask("DELETE", f"{LOG}/entries?before={index}" if kind == "trim" else LOG).status == 200
        first, self.next = (index if kind == "trim" else 0), (0 if kind == "delete" else self.next)
        self.entries = {index: value for index, value in self.entries.items() if first <= index < self.next}

    def expected(self):
        return [(index, value if self.entries.get(index) == value else None) for index, value in self.appends]


def watched(caller, query, last_id=None):
    """The id, name and data of each event before the put of `end`."""
    headers = {"Last-Event-ID": last_id} if last_id else {}
    events, fields = [], {}
    with closing(Reader(caller, f"/v1/watch?sessions=&prefix=end&from_revision=1&{query}", headers)) as reader:
        assert reader.response.status == 200
        for line in reader.response:
            assert b"event: progress" not in line, f"the watch is idle after {events[-1:]}"
            name, _, value = line.decode().strip().partition(": ")
            fields[name] = value
            if name == "data" and fields["event"] == "put":
                return events
            if name == "data":
                events.append((fields["id"], fields["event"], json.loads(value)))
    pytest.fail(f"the watch ended after {events[-1:]}")


def appends_in(events):
    return [(data["index"], data.get("data")) for _, name, data in events if name == "session_append"]


def test_an_expanded_watch_reports_each_entry_once_and_resumes_after_any(node, random):
    caller = api(node)
    model = Model(caller)
    for kind in random.choices(["stage", "append", "truncate", "trim", "delete"], [8, 3, 4, 2, 1], k=25) + ["stage"]:
        if kind in ("stage", "append"):
            model.extend(random.choice([1, 2, 7, 300]) if kind == "stage" else 2, kind == "stage")
        else:
            model.drop(kind, random)
    caller.put("end", "")
    events = watched(caller, "expand=true")
    assert appends_in(events) == model.expected()
    assert len({id for id, _, _ in events}) == len(events)
    for place in random.choices(range(len(events)), k=8):
        assert watched(caller, "expand=true", events[place][0]) == events[place + 1 :]


def test_an_id_within_a_batch_resumes_with_and_without_expansion(node):
    caller = api(node)
    Model(caller).extend(5, is_staged=True)
    caller.put("end", "")
    [(id, name, _)] = watched(caller, "")
    assert name == "session_extend"
    assert [each[0] for each in watched(caller, "expand=true", f"{id}+2")] == [f"{id}+3", id]
    [(_, _, rest)] = watched(caller, "", f"{id}+2")
    assert (rest["first_index"], rest["next_index"]) == (3, 5)
    assert watched(caller, "expand=true", f"{id}+{2**64 - 1}") == []
    for malformed in f"{id}+", f"{id}+x", f"{id}++1", f"+{id}+1":
        assert caller.ask("GET", "/v1/watch", headers={"Last-Event-ID": malformed}).code == "invalid_event_id"
    assert caller.ask("GET", "/v1/watch", headers={"Last-Event-ID": "99999.0+1"}).code == "never_reached"


def test_an_expanded_watch_reads_archived_entries(started_node):
    caller = api(started_node("--archive-after", "1s"))
    values = [f"{number:01000}" for number in range(500)]
    assert (
        caller.ask("POST", f"{LOG}/stage", json={"id": "s", "append": [{"data": each} for each in values]}).status
        == 200
    )
    write(caller, "log", staged={"id": "s", "count": len(values)})
    caller.put("end", "")
    eventually("the archive", lambda: caller.ask("GET", "/v1/cluster").json()["members"][0]["sessions_archived"])
    assert appends_in(watched(caller, "expand=true")) == list(enumerate(values))
