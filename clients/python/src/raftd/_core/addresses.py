"""Whether a response comes from the client port of a current raftd node, and whether a 404 means absence.

Each response of that port has the header `Raftd-Version`. One without it is from an older node, a proxy or another
service, so it is never a result, and never proves that a write was rejected."""

import re
from urllib.parse import unquote_to_bytes, urlsplit

from .._http.messages import Answer, Request

CHECK = Request("verify the address", "GET", "/v1/txn")
"""For an address that needs a check. The client port rejects it with 405, unlike `/mcp`, `/ui` or a key's path."""
READINESS = Request("ask for readiness", "GET", "/readyz")
LIVENESS = Request("ask for the cluster ID", "GET", "/livez")
MEMBERS = Request("look up the client port", "GET", "/v1/cluster")

_ADVICE = "Use the address of a node's client port (--http-port), such as http://127.0.0.1:8001"
_WRONG = "is a wrong address:"
_NO_VERSION = (
    "did not send the header Raftd-Version. If it is a raftd node, it is older than this client: upgrade the servers "
    "first. Otherwise use a node's client port, and let any proxy pass the header"
)
_ENDPOINT = re.compile(r"/(v1|v3|v3beta|mcp|sse|message|ui|raft|metrics|livez|readyz|openapi\.json)(/.*)?$")


def problem_with(url: str, request: Request, answer: Answer) -> str | None:
    """Why this cannot be raftd's response to the request, as a predicate of the address. None if it can."""
    if not answer.has_version:
        return _foreign_problem(request, answer)
    if answer.status == 404 and request.reads is not None and (absent := answer.headers.get("raftd-absent")):
        kind, _, name = absent.partition(" ")
        if request.reads == (kind, unquote_to_bytes(name)):
            return None
        return f"{_WRONG} the response is about `{absent}`, not what was requested. Check for a proxy that rewrites it"
    code = answer.error["code"]
    if code == "unknown_route" and "%2F" in request.path.partition("?")[0]:
        return f"{_WRONG} a proxy has decoded the %2F in a name. Make it pass on the path unchanged"
    # etcd's gateway under /v3 takes only POST, so it passes the check. Its errors have a `message`.
    problem = _wrong_path(url) if answer.status == 405 or "message" in answer.error else None
    if problem is None and request.method == "HEAD" and answer.status == 404:
        return f"{_WRONG} the node has no such route. Check for a proxy that rewrites paths or drops Raftd-Absent"
    return problem


def problem_with_check(url: str, answer: Answer) -> str | None:
    """The same for the response to CHECK, which a proxy that forwards only some routes may reject."""
    if answer.has_version:
        return _wrong_path(url, is_raftd=True) if answer.status < 300 or answer.status == 404 else None
    return _foreign_problem(CHECK, answer) if answer.status < 400 or answer.error["code"] else None


def is_cluster_port(answer: Answer) -> bool:
    return answer.status == 404 and answer.error.get("port") == "cluster"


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
    return f"{_WRONG} it is a cluster port. Use the client port of that node, {scheme or 'http'}://{host}:{port}"


def _foreign_problem(request: Request, answer: Answer) -> str | None:
    """None for an error that a proxy may raise in front of a right address."""
    if 300 <= answer.status < 400:
        location = answer.headers.get("location", "another address").removesuffix(request.path)
        return f"{_WRONG} it redirects to {location}, and raftd never redirects. {_ADVICE}"
    if is_cluster_port(answer):
        return f"{_WRONG} it is a cluster port. {_ADVICE}"
    if answer.status in (401, 403):
        return None
    is_json_head = request.method == "HEAD" and answer.headers.get("content-type", "").startswith("application/json")
    if answer.status < 300 or answer.error["code"] or is_json_head:
        return _NO_VERSION
    if answer.status in (404, 405, 501):
        return f"{_WRONG} HTTP status {answer.status} did not come from raftd. {_ADVICE}"
    return None


def _wrong_path(url: str, is_raftd: bool = False) -> str | None:
    parts = urlsplit(url)
    if endpoint := _ENDPOINT.search(parts.path):
        base = parts.path[: endpoint.start()]
    elif parts.path and is_raftd:
        base = ""
    else:
        return None
    return f"{_WRONG} the API is not under {parts.path}. Use {parts.scheme}://{parts.netloc}{base}"
