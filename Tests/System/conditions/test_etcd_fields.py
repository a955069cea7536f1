"""Each field of etcd's watch and lease requests has the effect that it has in a real etcd."""

import json
import re
from contextlib import closing
from http.client import HTTPConnection

import pytest
from testbed.etcd_server import EtcdServer, call, to_json, wait_serving
from testbed.programs import REPOSITORY

pytestmark = [pytest.mark.extended, pytest.mark.debian("etcd-server")]
WATCH = {"key": b"a", "range_end": b"c", "start_revision": 2}
LARGE_DELETE = {"key": b"large", "range_end": b"m", "start_revision": 10, "prev_kv": True}
WATCH_FIELDS = [
    {},
    {"key": b"b"},
    {"range_end": b""},
    {"start_revision": 4},
    {"filters": ["NOPUT"]},
    {"filters": ["NODELETE"]},
    {"prev_kv": True},
    {"watch_id": 7},
    LARGE_DELETE | {"fragment": False},
    LARGE_DELETE | {"fragment": True},
    {"start_revision": 0, "progress_notify": True},
]
LEASE_CALLS = [
    ("lease/grant", {"ID": 5, "TTL": 600}),
    ("lease/grant", {"ID": 5, "TTL": 900}),
    ("lease/grant", {"ID": 6, "TTL": 10**12}),
    ("kv/put", {"key": b"leased", "lease": 5}),
    ("kv/put", {"key": b"leased", "lease": 6}),
    *[("lease/timetolive", {"ID": number, "keys": keys}) for number in (5, 6) for keys in (False, True)],
    *[(f"lease/{verb}", {"ID": number}) for verb in ("keepalive", "revoke") for number in (6, 5)],
    ("kv/range", {"key": b"leased"}),
]


@pytest.fixture
def ports(node, tmp_path, cleanup):
    etcd = EtcdServer(tmp_path / "etcd")
    etcd.start("--experimental-watch-progress-notify-interval=1s")
    cleanup.callback(etcd.stop)
    wait_serving(etcd.port)
    return etcd.port, node.client_port


def responses(port, path, request):
    with closing(HTTPConnection("127.0.0.1", port, timeout=90)) as connection:
        connection.request("POST", f"/v3/{path}", to_json(request))
        for line in connection.getresponse():
            document = json.loads(line)
            yield {k: v for k, v in document.get("result", document).items() if k not in ("header", "error")}


def test_every_field_has_a_case():
    source = "".join(path.read_text() for path in (REPOSITORY / "Sources/Core/Etcd").rglob("*.swift"))
    requests = re.findall(r"struct (?:WatchCreate|Lease\w*)Request\b.*?\n}", source, re.S)
    fields = set(re.findall(r'field\(\d+, "(\w+)"', "".join(requests)))
    assert len(fields) >= 11 and fields <= {
        name for case in WATCH_FIELDS + [c for _, c in LEASE_CALLS] for name in case
    }


def test_the_fields_of_a_watch(ports):
    def watch(port, fields):
        with closing(responses(port, "watch", {"create_request": WATCH | fields})) as stream:
            created, first = next(stream), next(stream)
        if "fragment" in fields:
            return created, first.get("fragment", False)
        return created, first

    for port in ports:
        for key, value in [(b"a", b"1"), (b"b", b"2"), (b"a", b"3")]:
            call(port, "kv/put", key=key, value=value)
        call(port, "kv/deleterange", key=b"a")
        for number in range(4):
            call(port, "kv/put", key=b"large%d" % number, value=b"x" * 900_000)
        call(port, "kv/deleterange", key=b"large", range_end=b"m")
    expected, found = ([watch(port, fields) for fields in WATCH_FIELDS] for port in ports)
    assert found == expected
    assert len(set(map(str, expected))) == len(WATCH_FIELDS), "a case shows no effect"


def test_the_fields_of_lease_calls(ports):
    for path, request in LEASE_CALLS:
        expected, found = (next(responses(port, path, request)) for port in ports)
        if "grantedTTL" in expected:
            assert 0 < int(found.pop("TTL")) <= 600 and expected.pop("TTL")
        assert found == expected, (path, request)
