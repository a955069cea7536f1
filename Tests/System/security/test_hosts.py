"""A port without TLS or tokens serves no name that a web page could own."""

import json
import re

from testbed.support.callers import api, peer
from testbed.support.tokens import require_tokens

FOREIGN = {"Host": "page.example.com"}
EXEMPT = r"/(livez|readyz|health|version|metrics|v1/members/prometheus|ui|openapi.json|raft/join|\.well-known)\b.*|/"


def test_every_documented_route_checks_the_host_or_is_exempt(member):
    paths = api(member).ask("GET", "/openapi.json").json()["paths"]
    checked = set()
    for path, operations in paths.items():
        caller = peer(member) if path.startswith("/raft/") else api(member)
        for method in operations.keys() & {"get", "put", "post", "patch", "delete"}:
            answer = caller.ask(method.upper(), re.sub(r"\{.*?}", "a", path), headers=FOREIGN)
            # MCP requires 403.
            is_rejected = answer.status in (403, 421) and "host_not_allowed" in answer.text
            assert is_rejected != bool(re.fullmatch(EXEMPT, path)), (method, path, answer)
            checked.add(path)
    assert {"/v1/kv", "/v1/backup", "/metrics", "/raft/leave"} <= checked
    assert api(member).ask("POST", "/v3/kv/range", json.dumps({"key": "YQ=="}), FOREIGN).status == 421


def test_listed_names_and_tokens_open_the_port(started_cluster):
    node = started_cluster("--peers=", "--allowed-hosts=raftd.example.com", count=1).nodes[0]
    for host in "raftd.example.com:80", "raftd", "raftd.prod.svc.cluster.local", "127.0.0.1":
        assert api(node).ask("GET", "/v1/kv", headers={"Host": host}).status == 200
    assert require_tokens(node).ask("GET", "/v1/kv", headers=FOREIGN).status == 200
    assert api(node).ask("GET", "/v1/kv", headers=FOREIGN).status == 401
