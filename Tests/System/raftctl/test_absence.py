"""A 404 means "absent" only if raftd says so about that very name."""

import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from testbed.ports import LOOPBACK
from testbed.support.callers import api, peer, refusal
from testbed.support.commands import run
from testbed.support.tokens import new_caller, require_tokens


def test_only_real_absence_has_the_header(member):
    caller = api(member)
    absent = {
        "/v1/kv/a/b%20%C3%A4": "key a%2Fb%20%C3%A4",
        "/v1/kv/x/v1/kv/y": "key x%2Fv1%2Fkv%2Fy",
        "/v1/sessions/s": "session s",
        "/v1/sessions/s/entries/latest": "session s",
        "/v1/heaps/h": "heap h",
        "/v1/leases/l": "lease l",
    }
    for method in ("GET", "HEAD"):
        for target, header in absent.items():
            answer = caller.ask(method, target)
            assert (answer.status, answer.headers.get("raftd-absent")) == (404, header), target
        for port, target in [(caller, "/mcp/v1/kv/a"), (caller, "/v1/v1/kv/a"), (peer(member), "/v1/kv/a")]:
            answer = port.ask(method, target)
            assert (answer.status, answer.headers.get("raftd-absent")) == (404, None), target
    assert caller.ask("GET", "/v1/v1/kv/a").code == "unknown_route"


def test_the_responses_by_which_clients_verify_an_address(member):
    """The Python and JavaScript clients depend on these."""
    narrow = new_caller(require_tokens(member), "narrow", read=["kv/a"])
    assert refusal(narrow.ask("GET", "/v1/txn")) == (405, "method_not_allowed")
    assert refusal(narrow.ask("GET", "/v1/kv/")) == (400, "invalid_key")
    assert narrow.ask("GET", "/openapi.json").json()["info"]["title"] == "raftd"
    unknown = peer(member, narrow.access.token).ask("GET", "/v1/txn").json()["error"]
    assert unknown.startswith("there is nothing at this path") and "/raft/join" in unknown


@pytest.fixture
def serve(cleanup):
    """Starts a web server. `respond` maps a path to a status, headers and a JSON body."""

    def start(respond):
        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                status, headers, document = respond(self.path)
                body = json.dumps(document).encode()
                self.send_response(status)
                for name, value in {"Content-Length": str(len(body)), **headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(body)

            do_PUT = do_GET

        server = cleanup.enter_context(ThreadingHTTPServer((LOOPBACK, 0), Handler))
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        cleanup.callback(server.shutdown)
        return f"{LOOPBACK}:{server.server_port}"

    return start


def announcing(address):
    """The responses of a node whose client address is this."""
    status = {"node_id": "n", "leader_id": "n", "cluster_id": "c", "client_addrs": {"n": address}}
    return lambda path: (200, {}, status) if path == "/raft/status" else (404, {}, {})


@pytest.mark.parametrize("command", ["get a", "heap get a", "put a b"])
@pytest.mark.parametrize("status", [200, 404])
def test_raftctl_believes_no_other_web_server(programs, serve, command, status):
    endpoint = serve(announcing(serve(lambda _: (status, {}, {}))))
    outcome = run(programs.raftctl, *command.split(), "--endpoints", endpoint)
    assert outcome.status == 1 and "is not a raftd port" in outcome.output, outcome


@pytest.mark.parametrize("command", ["get a", "heap get a"])
def test_raftctl_does_not_take_a_cluster_port_for_an_empty_store(programs, serve, member, command):
    status = member.status(timeout=60) | {"client_addrs": {"node1": member.cluster_address}}
    endpoint = serve(lambda path: (200, {}, status) if path == "/raft/status" else (404, {}, {}))
    outcome = run(programs.raftctl, *command.split(), "--endpoints", endpoint)
    assert outcome.status == 1 and "client ports" in outcome.output, outcome
    assert run(programs.raftctl, *command.split(), "--endpoints", member.cluster_address).status == 2


@pytest.mark.parametrize(
    ("headers", "status"), [({}, 1), ({"Raftd-Absent": "key a"}, 2), ({"Raftd-Absent": "key b"}, 1)]
)
def test_raftctl_believes_only_the_header(programs, serve, headers, status):
    absent = (404, headers, {"error": "the key does not exist", "code": "not_found"})
    node = serve(lambda path: (200, {"Raftd-Cluster": "c"}, {}) if path == "/livez" else absent)
    assert run(programs.raftctl, "get", "a", "--endpoints", serve(announcing(node))).status == status
