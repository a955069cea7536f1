"""Who gets an answer from a cluster that has tokens."""

import re
from itertools import product

import pytest
from testbed.programs import REPOSITORY
from testbed.support.callers import api, peer, refusal
from testbed.support.nodes import roles
from testbed.support.tokens import new_caller, operator_token
from testbed.support.waiting import eventually

METHODS = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"]
MESSAGES = [
    "hello",
    "request-vote",
    "append-entries",
    "read-index",
    "propose",
    "install-snapshot",
    "chunks",
    "message",
    "report",
    "timeline",
    "stopping",
    "changed",
    "clients",
]
OF_NODES = {f"/raft/{name}" for name in MESSAGES}
"""Only other nodes talk here, with a certificate (docs/internals/protocol.md)."""
OPEN = ("/livez", "/readyz", "/health", "/version", "/openapi.json", "/.well-known/", "/ui")
"""None of them tells anything of what is stored."""


def known_paths(node, token):
    """The paths that the description of the API and the 404 of both ports name, without etcd's gateway."""
    paths = set(api(node, token).ask("GET", "/openapi.json").json()["paths"])
    for port in (api, peer):
        paths.update(port(node, token).ask("GET", "/nowhere").json()["error"].rpartition("see ")[2].split(", "))
    return {re.sub(r"\{[^}]*\}", "x", path) for path in paths if path != "/" and not path.startswith((*OPEN, "/v3"))}


def test_every_path_of_every_node_asks_for_a_token(secure):
    """etcd CVE-2026-33413, Nats CVE-2023-47090."""
    paths = known_paths(secure.cluster.wait_leader(), secure.token) | {"/v1/kv/x"}
    assert paths >= {"/v1/kv", "/v1/txn", "/v1/backup", "/v1/tokens", "/mcp", "/raft/leave"}
    for node, port in product(secure.cluster.nodes, (api, peer)):
        with port(node).connection() as client:
            for path, method in product(sorted(paths | OF_NODES), METHODS):
                expected = 403 if port is peer and path in OF_NODES else 401
                assert client.request(method, path).status == expected, (method, path, port.__name__, node.node_id)


def test_every_call_of_etcds_gateway_asks_for_a_token(secure):
    """In etcd's words, unless it is refused to everybody. Clients ask for the members before they log in."""
    table = (REPOSITORY / "Sources/Protocols/EtcdAPI/EtcdMethods.swift").read_text()
    calls = set(re.findall(r'"(watch|[a-z]+/[a-z/-]+)"', table))
    assert calls >= {"watch", "kv/range", "lease/keepalive", "maintenance/snapshot", "election/observe"}
    calls -= {"auth/authenticate", "auth/status", "cluster/member/list"}
    for node, prefix in product(secure.cluster.nodes, ("v3", "v3beta")):
        with api(node).connection() as client:
            for call in sorted(calls):
                answer = client.request("POST", f"/{prefix}/{call}", b"{}")
                assert answer.status == 501 or answer.json()["error"] == "etcdserver: user name is empty", call
        assert peer(node).ask("POST", f"/{prefix}/kv/range").status == 401


def test_what_health_checks_and_clients_of_mcp_ask_first_is_open(secure):
    node = secure.cluster.nodes[0]
    for client in (api(node), peer(node)):
        assert client.ask("GET", "/livez").status == 200
        eventually("readiness", lambda client=client: client.ask("GET", "/readyz").status == 200)
        assert refusal(client.ask("GET", "/.well-known/oauth-protected-resource/mcp")) == (404, "not_found")


def test_pages_of_others_are_refused_also_with_tls(secure):
    """etcd CVE-2018-1098 and CVE-2018-1099. With TLS the node's own pages begin with https."""
    client = api(secure.cluster.nodes[0], secure.token)
    own = f"127.0.0.1:{client.port}"
    for origin, host, status in [
        (f"https://{own}", own, 200),
        (f"http://{own}", own, 403),
        ("https://evil.example", own, 403),
        ("https://evil.example", "evil.example", 421),
    ]:
        assert client.ask("GET", "/v1/kv", headers={"Origin": origin, "Host": host}).status == status, (origin, host)


def test_the_name_in_a_certificate_is_nobodys_token(secure):
    """etcd CVE-2018-16886, Nats CVE-2026-33248."""
    leader = secure.cluster.wait_leader()
    for name, port in product(["admin", "administrator", "operator"], (api, peer)):
        client = port(leader, certificate=secure.authority.issue(name))
        assert client.ask("GET", "/v1/tokens").status == 401
        assert client.change("leave", node_id="node3").status == 401


@pytest.mark.smoke
def test_who_may_write_all_keys_may_not_change_the_cluster(secure):
    """Nats CVE-2026-33222 and CVE-2025-30215."""
    leader = secure.cluster.wait_leader()
    client = peer(leader, new_caller(api(leader, secure.token), "writer", write=["*"]).access.token)
    assert client.ask("GET", "/v1/tokens").status == 403
    for kind in ["join", "leave", "replace", "transfer"]:
        assert client.change(kind, node_id="node3").status == 403, kind


@pytest.mark.smoke
def test_a_new_token_is_known_to_all_nodes_at_once(secure):
    leader, others = roles(secure.cluster)
    token = new_caller(api(leader, secure.token), "traveller", write=["kv/*"]).access.token
    assert [api(node, token).put(f"from-{node.node_id}", "x").status for node in others] == [201, 201]


@pytest.mark.smoke
def test_a_stream_ends_when_its_token_is_revoked(secure, spawn):
    admin = api(secure.cluster.wait_leader(), secure.token)
    client = new_caller(admin, "watcher", read=["kv/*"])
    stream = spawn(*client.curl("/v1/watch"))
    stream.wait_for("progress")
    assert admin.ask("DELETE", "/v1/tokens/watcher").json()["deleted"] is True
    assert stream.wait() == 0
    assert "event: error" in stream.output and '"code":"unauthorized"' in stream.output
    assert client.ask("GET", "/v1/kv").status == 401


def test_an_operator_token_opens_its_own_node_only(secure):
    first, second, third = secure.cluster.nodes
    token = operator_token(first)
    for client in (api(first, token), peer(first, token)):
        assert client.ask("GET", "/v1/tokens").status == 200
    for client in (api(second, token), peer(third, token)):
        assert client.ask("GET", "/v1/tokens").status == 401
