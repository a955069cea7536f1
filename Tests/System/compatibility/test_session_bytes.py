"""Generated requests to session logs get the same bytes from the last release and from the current code."""

import json
import re
import subprocess
from pathlib import Path

import pytest
from testbed.history import releases
from testbed.programs import REPOSITORY
from testbed.support.callers import api

pytestmark = pytest.mark.nightly(job="differential")

LOGS = 60
FIELDS = ["index", "input_heap", "output_heap", "output_fs", "code", "timestamp", "meta", "id", "data"]
CHARACTERS = 'ab "\\\n\x01\x7f\x85é\u2028\u2029😀'
SIZES = [0, 1, 8, 40, 127, 128, 900, 5_400, 5_500, 40_000]
"""Also around the length of a varint, and the size from which a stream encodes an entry in steps."""
VARYING = re.compile(rb'"(revision|epoch)":\d+|"changed_at":"[^"]*"|at revision \d+')
"""In the responses to two equal writes."""
NEW_ROUTE = b" /v1/changes,"
"""The response to an unknown path lists the routes, and release 0.10 lacks this one."""


def text(random):
    return "".join(random.choices(random.choice(["ab", CHARACTERS]), k=random.choice(SIZES)))


def value(random):
    return random.choice([text(random), {text(random)[:40]: [text(random), 1e100, None]}, 2**63, -0.5, True])


def message(random):
    data = random.choice([{"data": value(random)}, {"data_text": json.dumps(value(random))}, {"data_text": "{"}])
    return data | random.choice([{}, {"id": text(random)[:100] or "id"}])


def write(random):
    """The path's suffix, the body and the headers. Every fourth body is damaged."""
    suffix, document = random.choice(
        [
            ("", {"append": [message(random) for _ in range(random.randint(0, 4))]}),
            ("", {"append": [message(random)], "truncate": random.randint(0, 5), "set": {"a": value(random)}}),
            ("/entries", {"output_heap": "out", "code": text(random), "meta": random.choice([None, {"a": 1}])}),
        ]
    )
    body = bytearray(json.dumps(document, ensure_ascii=random.random() < 0.5).encode())
    if random.random() < 0.25:
        place = random.randrange(min(len(body), 60))
        body[place : place + random.randint(0, 2)] = random.choice([b"", b'"', b"\\", b"\xff", b",", b"null"])
    condition = random.choice([{}, {}, {}, {"If-Match": "*"}, {"If-Match": 'W/"1", "2"'}, {"If-Match": "1"}])
    # Release 0.9 ignores the condition of a step.
    return suffix, bytes(body), {"Content-Type": "application/json"} | ({} if suffix else condition)


def read(random, name):
    fields = random.sample([*FIELDS, " id ", "da%20ta", "", "x"], random.randint(1, 4))
    query = random.choice([[], [f"fields={','.join(fields).replace(' ', '+')}"]])
    suffix, *more = random.choice(
        [
            ["entries"],
            ["entries", "order=desc", "limit=2"],
            ["entries/latest"],
            ["stream"],
            ["stream", "live=sse"],
            ["stream", "live=sse", "values=true"],
        ]
    )
    query += more + random.choice([[], [], [], ["_=%"], ["_name=%3D&&"]])
    if spelling := random.choice([None, None, "name", "n%61me"]):
        return f"/v1/sessions/{suffix}?{'&'.join([*query, f'{spelling}={name}'])}"
    return f"/v1/sessions/{name}/{suffix}?{'&'.join(query)}"


def test_responses_and_events_are_those_of_the_last_release(started_cluster, random):
    binaries = subprocess.check_output([REPOSITORY / "scripts/build-release", list(releases())[-1]], text=True)
    cluster = started_cluster()
    cluster.restart(cluster.nodes[0], Path(binaries.strip(), "raftd"))
    cluster.wait_ready()
    old, new = map(api, cluster.nodes[:2])
    assert old.ask("GET", "/raft/status").json()["version"] != new.ask("GET", "/raft/status").json()["version"]
    statuses = set()
    for number in range(LOGS):
        callers = {f"old-{number}": old, f"new-{number}": new}
        closing = ("", json.dumps({"close": {"reason": "é\u2028"}}).encode(), {"Content-Type": "application/json"})
        for suffix, body, headers in [*(write(random) for _ in range(8)), closing]:
            responses = [
                each.ask("POST", f"/v1/sessions/{name}{suffix}", body, headers) for name, each in callers.items()
            ]
            first, second = ((each.status, VARYING.sub(b"", each.body)) for each in responses)
            assert first == second, body[:200]
            statuses.add(first[0])
        for target in (read(random, random.choice(list(callers))) for _ in range(20)):
            responses = [each.ask("GET", target) for each in (old, new)]
            first, second = ((each.status, each.body.replace(NEW_ROUTE, b"")) for each in responses)
            assert first == second, target
            statuses.add(first[0])
        stored = [new.ask("GET", f"/v1/sessions/{name}/entries?fields=id,data,code,meta").body for name in callers]
        assert len({VARYING.sub(b"", body) for body in stored}) == 1
    assert statuses >= {200, 201, 400, 412}
