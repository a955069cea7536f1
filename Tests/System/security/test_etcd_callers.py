"""Who may do what through etcd's API."""

import pytest
from testbed.support.commands import output_of, run
from testbed.support.etcd import admit_kubernetes, call, etcdctl
from testbed.support.tokens import new_caller


def test_rules_hold_for_ranges_nested_operations_and_leases(admin, stranger):
    guest = new_caller(admin, "guest", write=["kv/a*"])
    call(admin, "lease/grant", ID=7, TTL=600)
    call(admin, "kv/put", key=b"b", lease=7)
    assert call(guest, "kv/range", key=b"a", range_end=b"b").status == 200
    refused = {
        "kv/range": {"key": b"a", "range_end": b"b\0"},
        "kv/txn": {"failure": [{"request_txn": {"success": [{"request_put": {"key": "Yg=="}}]}}]},
        "kv/compaction": {"revision": 2},
        "lease/revoke": {"ID": 7},
        "lease/timetolive": {"ID": 7, "keys": True},
        "lock/lock": {"name": b"b", "lease": 7},
        "maintenance/snapshot": {},
    }
    for path, fields in refused.items():
        assert call(guest, path, **fields).status == 403, path
        assert b"user name is empty" in call(stranger, path, **fields).body, path
    assert admin.ask("POST", "/v3/kv/range", '{"key": "Yg=="}', {"Origin": "http://other.example"}).status == 403


@pytest.mark.debian("etcd-client")
def test_a_login_takes_a_token(node, admin):
    token = new_caller(admin, "guest", write=["kv/a*"]).access.token
    output_of(*etcdctl(node), f"--user=guest:{token}", "put", "a", "1")
    assert "permission denied" in run(*etcdctl(node), f"--user=guest:{token}", "watch", "b").output
    assert "authentication failed" in run(*etcdctl(node), f"--user=administrator:{token}", "get", "a").output


@pytest.mark.debian("etcd-client", "openssl")
def test_only_a_certificate_of_the_clients_authority_names_a_token(programs, secure, tmp_path):
    admit_kubernetes(programs, secure, tmp_path)
    ctl, own = etcdctl(*secure.cluster.nodes), tmp_path / "kubernetes.pem"
    output_of(*ctl, "--cert", own, "--key", own, "put", "a", "1")
    assert "permission denied" in run(*ctl, "--cert", own, "--key", own, "defrag").output
    foreign = secure.authority.issue("kubernetes")
    assert run(*ctl, "--cert", foreign, "--key", foreign, "--command-timeout=2s", "get", "a").status != 0
    assert "user name is empty" in run(*ctl, "get", "a").output


@pytest.mark.debian("openssl")
def test_the_client_port_prefers_http2(secure):
    address = f"127.0.0.1:{secure.cluster.nodes[0].client_port}"
    for offered, chosen in [("grpc-exp,h2", "h2"), ("h2,http/1.1", "h2"), ("http/1.1,h2", "h2"), ("http/1.1",) * 2]:
        told = run("sh", "-c", f"openssl s_client -connect {address} -alpn {offered} </dev/null").output
        assert f"ALPN protocol: {chosen}\n" in told
