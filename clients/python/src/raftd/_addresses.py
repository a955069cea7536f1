"""Whether an address leads to the client port of a raftd node, and whether a 404 means that something is absent.

Each address is probed once with `GET /v1/txn`. The client port of every release rejects that with a 405 of its own,
unlike the cluster port, `/mcp` or `/ui`. The probe is under `/v1`, so it passes a proxy that forwards nothing else."""

import re
from urllib.parse import unquote_to_bytes, urlsplit

from ._messages import Answer, Request
from ._nodes import Identity, Node
from ._queues import Lane

PROBE = Request("verify the address", "GET", "/v1/txn")
MEMBERS = Request("look up the client port", "GET", "/v1/cluster")

_ADVICE = "Use the address of a node's client port (--http-port), such as http://127.0.0.1:8001"
_ENDPOINT = re.compile(r"/(v1|v3|v3beta|mcp|sse|message|ui|raft|metrics|livez|readyz|openapi\.json)(/.*)?$")


def needs_probe_before(node: Node, request: Request) -> bool:
    """Other requests go first, since a wrong address makes them neither harmful nor costly. Under a path such as
    `/v1/kv/x`, a write would change another key."""
    return node.identity is Identity.UNKNOWN and (
        request.lane in (Lane.UPLOAD, Lane.WATCH) or bool(urlsplit(node.url).path)
    )


def needs_probe_after(node: Node, request: Request, answer: Answer) -> bool:
    if node.identity is Identity.RAFTD or _is_marked_absent(request, answer):
        return False
    return node.identity is Identity.UNKNOWN or answer.status == 404


def identify(node: Node, probe: Answer) -> str | None:
    """Records what the response to PROBE shows. Returns the problem, if it shows that the address is wrong."""
    code = probe.error["code"]
    if probe.status == 405 and code == "method_not_allowed":
        node.identity = Identity.RAFTD
    elif is_cluster_port(probe):
        return f"it is a cluster port. {_ADVICE}"
    elif probe.status < 300 or (probe.status == 404 and code == "not_found"):
        foreign = f"it is not raftd: GET {PROBE.path} got status {probe.status}. {_ADVICE}"
        return _wrong_path(node.url, is_raftd=bool(code)) or foreign
    elif probe.status != 401 and not code:
        node.identity = Identity.GATEWAY
    return None


def problem_with(node: Node, request: Request, answer: Answer) -> str | None:
    """Why this cannot be raftd's response to the request. None if it can."""
    if 300 <= answer.status < 400:
        location = answer.headers.get("location", "another address").removesuffix(request.path)
        return f"it redirects to {location}, and raftd never redirects. {_ADVICE}"
    if _is_marked_absent(request, answer):
        return None
    if _is_name_decoded(request, answer):
        return "a proxy has decoded the %2F in a name. Make it pass on the path unchanged"
    is_verified = node.identity is Identity.RAFTD
    if answer.status == 404 and request.reads is not None:
        if (absent := answer.headers.get("raftd-absent")) is not None:
            return f"the response is about `{absent}`, not what was requested. Check for a proxy that rewrites paths"
        if not is_verified or is_cluster_port(answer):
            return f"HTTP status 404 did not come from raftd's client port. {_ADVICE}"
    is_foreign = answer.status >= 400 and not _is_raftd_error(request, answer)
    if is_foreign and (answer.status == 404 or (answer.status in (405, 501) and not is_verified)):
        return _wrong_path(node.url) or f"HTTP status {answer.status} did not come from raftd. {_ADVICE}"
    # etcd's gateway under /v3 takes only POST, so it passes the probe. Its errors have a `message`.
    if answer.status == 405 or (is_foreign and "message" in answer.error):
        return _wrong_path(node.url)
    return None


def leads_to_raftd(node: Node) -> bool:
    return node.identity is Identity.RAFTD and _wrong_path(node.url) is None


def is_unknown_route(answer: Answer) -> bool:
    """Every release gives this the code of a missing key, `not_found`."""
    return answer.status == 404 and answer.error["error"].startswith("there is nothing at this path")


def is_cluster_port(answer: Answer) -> bool:
    return is_unknown_route(answer) and "/raft/join" in answer.error["error"]


def cluster_port_problem(url: str, members: Answer) -> str | None:
    """The problem with a cluster port, if its response to MEMBERS names the client port."""
    try:
        document = members.json()
        [address] = [each["client_address"] for each in document["members"] if each["node_id"] == document["asked"]]
        scheme, _, authority = address.rpartition("://")
        host, _, port = authority.rpartition(":")
    except (ValueError, LookupError, TypeError, AttributeError):
        return None
    if host in ("0.0.0.0", "[::]"):
        host = urlsplit(url).netloc.rpartition(":")[0]
    return f"it is a cluster port. Use the client port of that node, {scheme or 'http'}://{host}:{port}"


def _is_name_decoded(request: Request, answer: Answer) -> bool:
    """A node before 0.6 gives the same response for the routes that it lacks."""
    path = request.path.partition("?")[0]
    is_suspect = "%2F" in path and not path.endswith(("/stream", "/stage"))
    return is_suspect and is_unknown_route(answer) and "is written %2F" in answer.error["error"]


def _is_raftd_error(request: Request, answer: Answer) -> bool:
    if request.method == "HEAD":
        return answer.headers.get("content-type", "").startswith("application/json")
    return bool(answer.error["code"])


def _is_marked_absent(request: Request, answer: Answer) -> bool:
    kind, _, name = answer.headers.get("raftd-absent", "").partition(" ")
    return answer.status == 404 and request.reads == (kind, unquote_to_bytes(name))


def _wrong_path(url: str, is_raftd: bool = False) -> str | None:
    parts = urlsplit(url)
    if endpoint := _ENDPOINT.search(parts.path):
        base = parts.path[: endpoint.start()]
    elif parts.path and is_raftd:
        base = ""
    else:
        return None
    return f"the API is not under {parts.path}. Use {parts.scheme}://{parts.netloc}{base}"
