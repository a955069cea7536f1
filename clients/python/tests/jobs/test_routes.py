"""The queue's routes, where the clients do not reach them."""

import json
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from uuid import uuid4

import pytest
from replies import LONG
from secured import Closed
from testbed.client import Access, Answer, Client
from testbed.cluster import Cluster

JSON = {"Content-Type": "application/json"}


class Routes:
    """Of a new queue. Each request goes to another node."""

    def __init__(self, cluster: Cluster):
        self.name = uuid4().hex
        self._nodes = list(cluster.nodes)

    def send(self, method: str, route: str, document: object = None, **headers: str) -> Answer:
        self._nodes.append(node := self._nodes.pop(0))
        path = route if route.startswith("/v1") else f"/v1/queues/{self.name}{route}"
        body = None if document is None else json.dumps(document).encode()
        headers = JSON | {name.replace("_", "-"): each for name, each in headers.items()}
        with node.client(node.client_port, LONG) as client:
            return client.request(method, path, body, headers)

    def __call__(self, method: str, route: str, document: object = None, **headers: str) -> dict[str, Any]:
        answer = self.send(method, route, document, **headers)
        assert answer.status == 200, answer.text
        return answer.json()

    def add(self, *ids: str, **options: object) -> Any:
        return self("POST", "/jobs", {"jobs": [{"id": id, "data": id} | options for id in ids]})["added"]

    def claim(self, key: str | None = None, **members: object) -> dict[str, Any]:
        document = {"worker": "w", "lease_ttl": 600} | members
        return self("POST", "/claim", document, Idempotency_Key=key or uuid4().hex)

    def report(self, job: dict[str, Any], result: str, **members: object) -> Any:
        outcome = {"id": job["id"], "token": job["lease"]["token"], "result": result} | members
        return self.claim(count=0, outcomes=[outcome])["outcomes"][0]

    def expire(self, job: dict[str, Any]) -> None:
        path = f"/v1/leases/{job['lease']['name'].replace('/', '%2F')}?token={job['lease']['token']}"
        assert self.send("DELETE", path).status < 300

    def pages(self, query: str) -> Iterator[list[str]]:
        page = self("GET", f"/jobs?{query}")
        yield [job["id"] for job in page["jobs"]]
        while page["next"] is not None:
            page = self("GET", f"/jobs?{query}&start_after={page['next']}")
            yield [job["id"] for job in page["jobs"]]


@pytest.fixture
def queue(cluster: Cluster) -> Routes:
    return Routes(cluster)


def test_a_retried_claim_returns_the_jobs_that_it_still_holds(queue: Routes) -> None:
    queue.add("a", "b", "c")
    first = queue.claim("key" + queue.name, count=2)
    assert [job["id"] for job in first["jobs"]] == ["a", "b"]
    assert queue.claim("key" + queue.name, count=2)["jobs"] == first["jobs"]
    queue("DELETE", "/jobs/a")
    assert queue.claim("key" + queue.name, count=2)["jobs"] == first["jobs"][1:]
    assert queue("GET", "")["waiting"] == 1


def test_an_outcome_applies_only_to_its_attempt(queue: Routes) -> None:
    queue.add("late", "overtaken")
    late, overtaken = queue.claim(count=2)["jobs"]
    queue.expire(late)
    queue.expire(overtaken)
    assert [queue.report(late, "error"), queue.report(late, "done")] == ["stale", "done"]
    (second,) = queue.claim(count=2)["jobs"]
    assert (second["id"], second["attempt"], second["deaths"]) == ("overtaken", 2, 1)
    assert queue.report(overtaken, "done") == "stale" and queue("GET", "")["running"] == 1
    assert queue.report(second, "done") == "done"
    queue.add("overtaken")
    assert queue.report(second, "done") == "stale" and queue("GET", "")["waiting"] == 1


def test_waiting_claims_share_the_jobs(queue: Routes) -> None:
    def take(worker: str) -> Any:
        while not (jobs := queue.claim(worker=worker, wait=30)["jobs"]):
            pass
        return jobs[0]["id"]

    assert queue.claim(count=0, wait=0.05)["due"] is False
    with ThreadPoolExecutor(4) as pool:
        taken = pool.map(take, "wxyz")
        queue.add("a", "b")
        queue.add("c", "d", delay=0.2)
        assert sorted(taken) == ["a", "b", "c", "d"]
    assert queue("GET", "")["workers"] == 4


def test_listings_show_each_state_in_pages(queue: Routes) -> None:
    queue.add("failed", "running", "c", "b", "a")
    queue.add("delayed", delay=LONG)
    failed, _ = queue.claim(count=2)["jobs"]
    assert queue.report(failed, "fatal", reason="<b>é\n" + "x" * 2000) == "failed"
    assert sorted(id for page in queue.pages("state=waiting&limit=2") for id in page) == ["a", "b", "c"]
    assert [id for page in queue.pages("state=waiting&prefix=b") for id in page] == ["b"]
    for state in "delayed", "running", "failed":
        (job,) = queue("GET", f"/jobs?state={state}")["jobs"]
        assert (job["id"], job["state"], "data" in job) == (state, state, False)
    assert queue("GET", "/jobs/running")["worker"] == "w"
    assert queue("GET", "/jobs/failed")["reason"] == "<b>é\n" + "x" * 995
    assert queue.send("GET", "/jobs/absent").status == 404
    (stats,) = [each for each in queue("GET", "/v1/queues")["queues"] if each["name"] == queue.name]
    assert [stats[each] for each in ["waiting", "delayed", "running", "failed", "workers"]] == [3, 1, 1, 1, 1]


def test_bad_input_changes_nothing(queue: Routes) -> None:
    queue.add("running", "waiting")
    (job,) = queue.claim()["jobs"]
    good = {"id": "new", "data": 0}
    done = {"id": "running", "token": job["lease"]["token"], "result": "done"}
    changes: list[dict[str, Any]] = [{"id": ""}, {"id": "x" * 513}, {"id": 7}, {"delay": -1}, {"delay": 1e30}]
    changes += [{"replace": "yes"}, {"priority": 1}]
    jobs = [{"id": "x"}, {"data": 0}, *(good | each for each in changes)]
    claims: list[dict[str, Any]] = [{"worker": ""}, {"worker": "a/b"}, {"count": -1}, {"count": 1001}, {"wait": 1}]
    claims += [{"lease_ttl": 0}, {"attempts": 0}, {"backoff": -1}, {"concurrency": 0}, {"unknown": 1}]
    changes = [{"result": "ok"}, {"token": "one"}, {"delay": -1}]
    claims += [{"outcomes": [done, done | each]} for each in changes]
    requests: list[tuple[str, str, object]] = [
        *(("POST", "/jobs", {"jobs": [good, each]}) for each in jobs),
        *(("POST", "/jobs", each) for each in [[], {}, {"jobs": []}, {"jobs": [good] * 1001}]),
        *(("POST", "/claim", {"worker": "w", "outcomes": [done]} | each) for each in claims),
        *(("GET", f"/jobs{each}", None) for each in ["", "?state=done", "?state=failed&limit=x"]),
        *(("DELETE", f"/jobs{each}", None) for each in ["", "?prefix="]),
        ("POST", "/v1/queues/a%2Fb/jobs", {"jobs": [good]}),
    ]
    before = queue("GET", f"/v1/kv?prefix=queues/{queue.name}/")
    assert [each for each in requests if queue.send(*each).status != 400] == []
    assert queue("GET", f"/v1/kv?prefix=queues/{queue.name}/") | {"revision": 0} == before | {"revision": 0}


@pytest.mark.parametrize(
    ("rules", "allowed"),
    [
        (["--write=kv/queues/other/*", "--write=leases/queues/*"], 0),
        (["--write=kv/queues/chat/jobs/*"], 0),
        (["--read=kv/queues/chat/*"], 3),
        (["--write=kv/queues/chat/*"], 7),
        (["--write=kv/queues/chat/*", "--write=leases/queues/chat/*"], 9),
    ],
)
def test_each_route_obeys_the_token(closed: Closed, rules: list[str], allowed: int) -> None:
    requests = [
        ("GET", "", None),
        ("GET", "/jobs?state=waiting", None),
        ("GET", "/jobs/a", None),
        ("POST", "/jobs", b'{"jobs": [{"id": "a", "data": 0}]}'),
        ("POST", "/jobs/a/retry", None),
        ("DELETE", "/jobs/b", None),
        ("DELETE", "/jobs?prefix=b", None),
        ("POST", "/claim", b'{"worker": "w", "count": 0, "wait": 0.01}'),
        ("POST", "/claim", b'{"worker": "w", "count": 0}'),
    ]
    token = closed.token("create", f"t{uuid4().hex}", *rules).strip()
    with Client(int(closed.urls[0].rpartition(":")[2]), LONG, access=Access(closed.authority, token)) as client:
        statuses = [client.request(verb, f"/v1/queues/chat{path}", body, JSON).status for verb, path, body in requests]
        assert [each in (200, 404) for each in statuses[:allowed]] == [True] * allowed
        assert statuses[allowed:] == [403] * (len(requests) - allowed)
        assert allowed or "chat" not in client.get("/v1/queues").text
