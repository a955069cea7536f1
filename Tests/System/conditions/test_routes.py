"""Every write in /openapi.json, with every condition: it takes effect, or the caller is told."""

import hashlib
import re
from base64 import b64encode
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from urllib.parse import urlencode

import pytest
from testbed.etcd_server import to_json

from .world import World, encoded, send

TOLD = re.compile(
    r"invalid_(precondition|lease)|precondition_failed|revision_mismatch|lease_(lost|held)|digest_mismatch|Content-Range"
)


@dataclass
class Operation:
    method: str
    path: str
    document: dict
    schemas: dict

    @property
    def is_data(self):
        """The others cannot succeed on drawn arguments, so only their rejections are checked."""
        return self.path.startswith(("/v1/kv", "/v1/txn", "/v1/sessions", "/v1/heaps", "/v1/leases", "/v3"))

    def parameters(self, place):
        return {each["name"]: each for each in self.document["parameters"] if each["in"] == place}

    def resolved(self, schema):
        return self.schemas[schema["$ref"].rpartition("/")[2]] if "$ref" in schema else schema

    def body(self, world):
        content = self.document.get("requestBody", {}).get("content", {})
        if "{call}" in self.path:
            return to_json({"key": world.name.encode(), "value": b"new"}).encode()
        if "application/json" in content:
            return encoded(world.arguments(self.resolved(content["application/json"]["schema"])))
        return b"new" if content else b""

    def query(self, world):
        return [
            (name, world.value(name, self.resolved(each["schema"])))
            for name, each in self.parameters("query").items()
            if each["required"]
        ]

    def send(self, world, headers=(), body=None, query=(), name=None):
        path = re.sub(r"{\w+}", name or world.name, self.path.replace("{call}", "kv/put"))
        port = world.node.client_port if "client" in self.document["x-ports"] else world.node.cluster_port
        target = f"{path}?{urlencode([*self.query(world), *query])}"
        return send(port, self.method, target, self.body(world) if body is None else body, headers)[:2]


@pytest.fixture
def operations(member):
    """MCP has its own test."""
    document = member.get("/openapi.json").json()
    return [
        Operation(method.upper(), path, operation, document["components"]["schemas"])
        for path, item in document["paths"].items()
        for method, operation in item.items()
        if method not in ("parameters", "options") and path not in ("/mcp", "/message", "/sse")
    ]


@pytest.fixture
def writes(operations):
    return [operation for operation in operations if operation.method != "GET"]


def conditions(operation, world):
    """Pairs of headers: with a false condition, and with a true one."""
    current = f'"{world.revisions.get(operation.path.split("/")[2], 1)}"'
    yield [("If-Match", '"999999999"')], [("If-Match", current)]
    yield [("If-None-Match", current)], [("If-None-Match", '"999999999"')]
    # On a fork or a new token, `*` alone refers to the result, which is absent. test_released_requests.py covers that.
    is_creation = operation.document["operationId"] in ("forkSession", "createToken")
    source = [("If-None-Match", current)] if is_creation else []
    yield [("If-None-Match", "*"), *source], [("If-Match", "*")] * 2
    yield [("If-Match", "*"), ("If-None-Match", "*"), *source], [("If-Match", '"999999999"'), ("If-Match", current)]
    for name in ("If-Lease", "End-Lease"):
        yield [(name, world.lost)], [(name, world.held)]
        yield [(name, world.held), (name, world.lost)], [(name, world.held)] * 2
    if body := operation.body(world):
        yield tuple([("Content-Range", f"bytes 0-{len(body) - 1}/{size}")] for size in (9999, len(body)))
        for name, bits in [("Content-Digest", 256), ("Repr-Digest", 256), ("Content-Digest", 512)]:
            if name == "Repr-Digest" and operation.path.endswith("/compose"):
                # It may describe the result. test_released_requests.py covers that.
                continue
            digests = (b64encode(hashlib.new(f"sha{bits}", data).digest()).decode() for data in (b"other", body))
            yield tuple([(name, f"sha-{bits}=:{digest}:")] for digest in digests)


def is_told(operation, status, text):
    # For an operator's request, a job at another revision is like one that is gone.
    if operation.path.startswith("/v1/queues") and text in ('{"retried":false}', '{"cancelled":0,"more":false}'):
        return True
    is_upload = operation.document["operationId"] == "putHeap"
    return status in (400, 409, 412) and (TOLD.search(text) or is_upload and status == 400)


def test_a_false_condition_changes_nothing(member, writes):
    wrong, pairs = [], 0
    for operation in writes:
        world = World(member)
        before = world.state()
        for headers, _ in conditions(operation, world):
            pairs += 1
            if not is_told(operation, *(result := operation.send(world, headers))):
                wrong.append(f"{operation.method} {operation.path} {headers}: {result}")
        if world.state() != before:
            wrong.append(f"{operation.method} {operation.path} has changed the data")
    print(f"{pairs} pairs of {len(writes)} routes")
    assert pairs > 300 and not wrong, "\n".join(wrong)


@pytest.mark.extended
def test_with_a_true_condition_a_write_happens_or_is_rejected(member, writes):
    def attempt(operation, number):
        world = World(member)
        before = world.state()
        headers = [] if number is None else list(conditions(operation, world))[number][1]
        name = f"{world.name}-new" if operation.document["operationId"] == "acquireLease" else None
        return world, dict(headers), *operation.send(world, headers, name=name), world.state() != before

    pairs = 0
    for operation in (each for each in writes if each.is_data):
        world, _, plain_status, text, has_effect = attempt(operation, None)
        assert plain_status < 300, (operation.path, text)
        for number, _ in enumerate(conditions(operation, world)):
            pairs += 1
            world, headers, status, text, has_changed = attempt(operation, number)
            (header,) = headers
            case = (operation.method, operation.path, headers, text)
            if status == plain_status:
                assert world.holds_lease() == (header != "End-Lease") and has_changed >= has_effect, case
                continue
            assert status == 400 and is_told(operation, status, text) and not has_changed, case
            # The document declares only `*` for If-None-Match, but a log's DELETE also takes a revision.
            if header == "If-None-Match":
                assert operation.document["operationId"] != "deleteSession", case
            elif header.startswith(("If-", "End-")):
                assert header not in operation.parameters("header"), case
            else:
                assert operation.document["operationId"] == "putHeap", case
    print(f"{pairs} pairs")


def test_a_parameter_may_repeat_only_with_one_value(member, operations):
    world = World(member)
    before = world.state()
    for operation in (each for each in operations if each.path.startswith("/v1/")):
        for name, parameter in operation.parameters("query").items():
            _, text = operation.send(world, query=[(name, "a=1"), (name, "b=2")])
            is_list = "Repeat it" in parameter["description"]
            assert ("different values" in text) != is_list, (operation.path, name, text)
    assert send(member.client_port, "DELETE", f"/v1/sessions?name={world.name}&name=b", b"", [])[0] == 400
    assert world.state() == before
    assert member.get("/v1/kv?prefix=a%2F&prefix=a/&_=1&_=2").status == 200


def test_a_list_of_several_prefixes_has_the_keys_of_all(node, random):
    keys = sorted({"".join(random.choices("abc", k=3)) for _ in range(20)})
    for key in keys:
        send(node.client_port, "PUT", f"/v1/kv/{key}", b"value", [])
    for _ in range(30):
        prefixes = tuple("".join(random.choices("abcd", k=random.randint(1, 2))) for _ in range(random.randint(2, 5)))
        query = {"prefix": prefixes, "limit": random.choice([1, 3, 100])}
        found = []
        for _ in range(len(keys) + 1):
            page = node.get(f"/v1/kv?{urlencode(query, doseq=True)}").json()
            assert len(page["entries"]) <= query["limit"]
            found += [entry["key"] for entry in page["entries"]]
            if page["next"] is None:
                break
            query["start_after"] = page["next"]
        assert found == [key for key in keys if key.startswith(prefixes)] and page["next"] is None, query
    assert node.get("/v1/kv?prefix=a&prefix=b&values=false").status == 400


def test_an_unused_body_is_rejected_only_if_it_adds_something(member, writes):
    for operation in (each for each in writes if "requestBody" not in each.document):
        world = World(member)
        before = world.state()
        for body in (b'{"dry_run": true}', b"keys=old", b'{"name": "other"}', b'{"user_id": "other"}', b"reason=a&b=c"):
            status, text = operation.send(world, body=body)
            assert status == 400 and "invalid_body" in text, (operation.path, body)
        assert world.state() == before
        unset = {} if operation.path.endswith("/tags") else {"x": None}
        for body in (b"{}", b"null", b" \r\n", b"\xef\xbb\xbf{}", encoded(dict(operation.query(world)) | unset)):
            assert "invalid_body" not in operation.send(world, body=body)[1], (operation.path, body)


@pytest.mark.parametrize("tag", ["old", "absent", "comment", "name"])
def test_a_null_that_names_a_tag_does_not_clear_the_others(member, tag):
    world = World(member)
    before = world.state()
    status, text, _ = send(member.client_port, "DELETE", f"/v1/heaps/{world.name}/tags", encoded({tag: None}), [])
    assert status == 400 and "PATCH" in text and world.state() == before


def test_a_true_condition_deletes_a_log_that_is_being_written(member):
    def append():
        return send(member.client_port, "POST", "/v1/sessions/chat", b'{"append": [{"data": 1}]}', [])[0]

    def delete():
        return send(member.client_port, "DELETE", "/v1/sessions/chat", b"", [("If-None-Match", '"1"')])[0]

    with ThreadPoolExecutor(6) as pool:
        assert set(pool.map(lambda request: request(), [append, append, delete] * 60)) == {200}


@pytest.mark.parametrize("separator", [",", ", ", ",\t", " \t,\t "])
@pytest.mark.parametrize("path", ["/v1/kv/key", "/v1/heaps/heap"])
def test_a_digest_is_verified_in_any_place_of_its_list(node, separator, path):
    for data, expected in [(b"other", 400), (b"hello", 201)]:
        digests = ["unixsum=:AAA=:", f"sha-256=:{b64encode(hashlib.sha256(data).digest()).decode()}:", "md5=:AAAA:"]
        assert (
            send(node.client_port, "PUT", path, b"hello", [("Content-Digest", separator.join(digests))])[0] == expected
        )


def test_harmless_headers_stay_accepted(member):
    world = World(member)
    added = [("If-Modified-Since", "Sat, 02 Jan 2027 00:00:00 GMT"), ("Content-Digest", "md5=:AAAA:"), ("Via", "1.1 a")]
    for method, path, body, headers in [
        ("PUT", "/v1/kv/key", b"value", added),
        ("GET", "/v1/kv", b"", [("If-None-Match", '"1"')]),
        ("POST", "/v3/kv/range", b'{"key": "YQ=="}', [("If-Lease", world.held)]),
        ("PUT", "/v1/leases/free", b'{"owner": "me", "ttl": 9}', [("If-None-Match", "*")]),
        ("DELETE", "/v1/sessions/absent", b"", [("If-None-Match", "*")]),
        ("DELETE", f"/v1/sessions/{world.name}", b"", [("If-None-Match", '"1"')]),
    ]:
        assert send(member.client_port, method, path, body, headers)[0] < 300, path
    assert member.get(f"/v1/sessions/{world.name}").status == 404


def test_the_digest_of_a_large_body_is_verified(node):
    body = encoded({"append": [{"data": "x" * 500_000}] * 3})
    for data, expected in [(b"other", 400), (body, 200)]:
        header = ("Content-Digest", f"sha-256=:{b64encode(hashlib.sha256(data).digest()).decode()}:")
        assert send(node.client_port, "POST", "/v1/sessions/chat", body, [header])[0] == expected
