"""`raftctl restore` on the files of a real etcd: the one in PATH."""

import json
import random
import shutil
from base64 import b64decode
from contextlib import closing
from http.client import HTTPConnection

import pytest
from testbed.etcd_server import EVERY_KEY, call, every_key, to_json, wait_serving
from testbed.node import NodeFailure
from testbed.support.callers import api
from testbed.support.commands import output_of, run
from testbed.support.migration import FAST_ELECTIONS, Migration, started_etcd
from testbed.support.nodes import grow, start
from testbed.support.secure import Authority
from testbed.support.waiting import eventually

pytestmark = pytest.mark.debian("etcd-client", "etcd-server")
ETCDCTL = ["etcdctl", "--dial-timeout=60s", "--command-timeout=60s"]


@pytest.fixture
def etcd(cleanup, tmp_path):
    return started_etcd(cleanup, tmp_path / "etcd")


@pytest.fixture
def restore(programs, tmp_path):
    def restore(file, *flags, node=None):
        place = (
            [node.data, f"--advertise-addr={node.cluster_address}"] if node else [tmp_path / "new", "--cluster-port=1"]
        )
        return run(programs.raftctl, "restore", file, *place, *flags)

    return restore


@pytest.fixture
def serve(restore, new_cluster):
    """Imports a file, and returns the port of a node that serves it."""

    def serve(file, *flags):
        (node,) = new_cluster(count=1).nodes
        status, output = restore(file, *flags, node=node)
        assert status == 0, output
        start(node)
        wait_serving(node.client_port)
        return node.client_port

    return serve


def snapshot(etcd):
    file = etcd.data.with_suffix(".db")
    output_of(*ETCDCTL, "--endpoints", etcd.address, "snapshot", "save", file)
    return file


def revision(port):
    return int(call(port, "kv/range", key=b"any")["header"]["revision"])


def write_randomly(port, generator, count):
    def put():
        key = b"key/%02d" % generator.randrange(40) + generator.choice([b"", b"", b"\xff\0"])
        value = generator.randbytes(generator.choice([0, 10, 300, 9000]))
        return {"key": key, "value": value, "lease": generator.choice([0, 0, 7, -8])}

    for _ in range(count):
        kind = generator.random()
        if kind < 0.6:
            call(port, "kv/put", **put())
        elif kind < 0.85:
            puts = {put["key"]: {"request_put": put} for put in (put() for _ in range(5))}
            call(port, "kv/txn", success=list(puts.values()))
        else:
            first = generator.randrange(40)
            call(port, "kv/deleterange", key=b"key/%02d" % first, range_end=b"key/%02d" % (first + 3))


def watch(port, since, through):
    """The events of all keys up to a revision, or the response that cancels the watch."""
    events = []
    with closing(HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        request = {"create_request": EVERY_KEY | {"start_revision": since, "prev_kv": True}}
        connection.request("POST", "/v3/watch", to_json(request))
        for line in connection.getresponse():
            response = json.loads(line)["result"]
            events += response.get("events", [])
            if response.get("canceled"):
                return response
            if events and int(events[-1]["kv"]["mod_revision"]) >= through:
                return events
    pytest.fail("the watch ended")


@pytest.mark.ci
@pytest.mark.parametrize("source", ["snapshot", "db"])
def test_ranges_events_and_leases_equal_etcds(etcd, serve, source):
    generator = random.Random(source)
    for lease in (7, -8, 9):
        call(etcd.port, "lease/grant", ID=lease, TTL=1000 + lease)
    write_randomly(etcd.port, generator, 60)
    compacted = revision(etcd.port)
    write_randomly(etcd.port, generator, 30)
    call(etcd.port, "kv/compaction", revision=compacted, physical=True)
    call(etcd.port, "kv/put", key=b"revoked", lease=9)
    call(etcd.port, "lease/revoke", ID=9)
    write_randomly(etcd.port, generator, 30)
    last = revision(etcd.port)

    def observe(port):
        leases = [call(port, "lease/timetolive", ID=lease, keys=True) for lease in (7, -8, 9)]
        return (
            revision(port),
            [list(every_key(port, past)) for past in [0, *range(compacted, last, 7)]],
            watch(port, compacted + 1, last),
            [(lease.get("grantedTTL"), sorted(lease.get("keys", []))) for lease in leases],
        )

    expected = observe(etcd.port)
    file = snapshot(etcd) if source == "snapshot" else etcd.db
    etcd.stop()
    content = file.read_bytes()
    port = serve(file, *(["--bump-revision=0"] if source == "snapshot" else []))
    assert observe(port) == expected
    assert file.read_bytes() == content
    assert watch(port, compacted - 1, last)["compact_revision"]
    with pytest.raises(NodeFailure, match="compacted"):
        call(port, "kv/range", key=b"any", revision=compacted - 1)
    call(port, "kv/put", key=b"next")
    assert [b64decode(event["kv"]["key"]) for event in watch(port, last + 1, last + 1)] == [b"next"]


def test_leases_expire_independently(etcd, serve):
    for lease, seconds in {1: 600, 2: 10, 3: 10}.items():
        call(etcd.port, "lease/grant", ID=lease, TTL=seconds)
        call(etcd.port, "kv/put", key=b"%d" % lease, lease=lease)
    file = snapshot(etcd)
    etcd.kill()
    port = serve(file)

    def leases_after_renewal():
        call(port, "lease/keepalive", ID=3)
        return [pair["lease"] for pair in every_key(port)]

    eventually("lease 2 to expire", lambda: "2" not in leases_after_renewal())
    assert leases_after_renewal() == ["1", "3"]


@pytest.mark.parametrize(("flags", "bump"), [([], 1_000_000_000), (["--bump-revision=1000"], 1000)])
def test_a_stale_snapshot_cancels_every_watch(etcd, serve, flags, bump):
    call(etcd.port, "kv/put", key=b"kept")
    file = snapshot(etcd)
    call(etcd.port, "kv/put", key=b"lost")
    port = serve(file, *flags)
    assert revision(port) == bump + 2
    assert [pair["mod_revision"] for pair in every_key(port)] == ["2"]
    assert all(watch(port, since, 0)["compact_revision"] for since in (2, 3, 4))


def test_what_cannot_be_imported_is_named_and_nothing_is_written(etcd, restore, programs, tmp_path):
    def failure(file, *flags):
        status, output = restore(file, *flags)
        assert status == 1 and not (tmp_path / "new").exists(), output
        return output

    call(etcd.port, "kv/put", key=b"large", value=bytes(20_000))
    assert "is in use" in failure(etcd.db)
    file = snapshot(etcd)
    assert "raise --max-state-size" in failure(file, "--max-state-size=10KiB")
    assert restore(file, "--dry-run").status == 0 and not (tmp_path / "new").exists()
    assert "--dry-run" in run(programs.raftctl, "verify", file).output
    intact, damaged = file.read_bytes(), tmp_path / "damaged"
    for content, reason in [
        (intact.replace(b"large", b"larva"), "SHA-256"),
        (intact[:-1], "ends within a page"),
        (intact[:8192], "ends after 2 of"),
        (intact[:100], "truncated"),
        (bytes(4096) + intact[4096:-32], "corrupt meta page"),
        (intact[:8192].ljust(len(intact) - 32, b"\0"), "ID of another page"),
    ]:
        damaged.write_bytes(content)
        assert reason in failure(damaged)
    call(etcd.port, "kv/put", key=b"long" * 2000)
    output = failure(snapshot(etcd), "--max-value-size=10KiB")
    assert "key large and its value have 20005 bytes" in output and "has 8000 bytes" in output


def test_a_db_that_lags_behind_its_wal_is_reported(etcd, restore):
    etcd.stop()
    etcd.start(*FAST_ELECTIONS, "--backend-batch-interval=1h")
    wait_serving(etcd.port)
    for key in (b"a", b"b", b"c"):
        call(etcd.port, "kv/put", key=key)
    etcd.kill()
    status, output = restore(etcd.db, "--dry-run")
    assert status == 1 and "3 write requests of etcd's WAL" in output
    status, output = restore(etcd.db, "--dry-run", "--bump-revision=0")
    assert status == (0 if "Version: 3.4" in output_of("etcd", "--version") else 1)
    etcd.start(*FAST_ELECTIONS)
    wait_serving(etcd.port)
    etcd.stop()
    status, output = restore(etcd.db, "--dry-run")
    assert status == 0 and "WAL" not in output and "3 keys" in output


def test_authentication_is_never_dropped_by_accident(etcd, restore, new_cluster, programs, tmp_path):
    etcdctl = [*ETCDCTL, "--endpoints", etcd.address]
    for command in ["put secret 1", "user add root:password", "user grant-role root root", "auth enable"]:
        output_of(*etcdctl, *command.split())
    etcd.stop()
    status, output = restore(etcd.db)
    assert status == 1 and "users (root)" in output
    assert restore(etcd.db, "--authentication=off").status == 0
    cluster = new_cluster(f"--cluster-ca={Authority(programs.raftctl, tmp_path).file}", count=2, joins=True)
    node, other = cluster.nodes
    assert restore(etcd.db, "--authentication=on", node=node).status == 0
    grow(cluster)
    assert [api(each).get("secret").status for each in (node, other)] == [401, 401]
    assert api(node).ask("POST", "/v3/kv/range", to_json({"key": b"secret"})).status != 200
    create = ["token", "create", "root", "--admin", "--output=json", f"--token-file={node.operator_token}"]
    token = json.loads(output_of(programs.raftctl, *create, f"--endpoints={node.url}"))["token"]
    assert output_of(*ETCDCTL, "--endpoints", node.url, f"--user=root:{token}", "get", "secret") == "secret\n1\n"


def test_an_etcd_with_tls_needs_a_choice_of_authentication(cleanup, restore, tmp_path):
    """The file does not show --client-cert-auth, but it has the advertised URLs."""
    etcd = started_etcd(cleanup, tmp_path / "etcd", "--advertise-client-urls=https://127.0.0.1:1")
    file = snapshot(etcd)
    status, output = restore(file)
    assert status == 1 and "--authentication on" in output
    assert restore(file, "--authentication=off").status == 0


def test_the_manual_moves_three_members_over_and_back(programs, tmp_path, cleanup, spawn):
    migration = Migration(programs, tmp_path, cleanup, spawn)
    port = migration.members[0].port
    for lease in (7, -8):
        call(port, "lease/grant", ID=lease, TTL=1000)
    write_randomly(port, random.Random(1), 30)
    last = revision(port)
    expected = (list(every_key(port)), watch(port, 2, last))
    migration.check()
    migration.stop_etcd()
    migration.start_raftd()
    migration.wait_for_voters()
    for member in migration.members:
        assert (list(every_key(member.port)), watch(member.port, 2, last)) == expected

    call(port, "kv/put", key=b"later", value=b"1")
    back = started_etcd(cleanup, tmp_path / "back")
    migration.mirror_to(back)
    pairs = [[(pair["key"], pair.get("value")) for pair in every_key(at)] for at in (back.port, port)]
    assert pairs[0] == pairs[1]
    # Debian 12 has no etcdutl.
    if shutil.which("etcdutl"):
        raised = started_etcd(cleanup, migration.raise_revision())
        assert list(every_key(raised.port)) == list(every_key(back.port))
        assert watch(raised.port, revision(port) + 1, 0)["compact_revision"]
        raised.stop()
        assert "can import" in output_of(programs.raftctl, "restore", raised.db, tmp_path / "again", "--dry-run")
