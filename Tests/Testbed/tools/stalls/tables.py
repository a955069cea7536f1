"""The rows of raftd's tables of routes, MCP methods, MCP tools and etcd methods, read from its sources.

Rows are named `GET /v1/kv/{key...}` (by their first method, or `ANY`), `mcp ping`, `tool get_key` and `etcd KV/Range`.
"""

import re
from functools import cache

from testbed.programs import REPOSITORY

PEER_PROTOCOL = "only nodes send it; the cases with followers and with a joining node cause that traffic"
EXEMPT = {
    "POST /raft/append-entries": PEER_PROTOCOL,
    "POST /raft/read-index": PEER_PROTOCOL,
    "POST /raft/propose": PEER_PROTOCOL,
    "POST /raft/install-snapshot": PEER_PROTOCOL,
    "POST /raft/hello": PEER_PROTOCOL,
    "POST /raft/chunks": PEER_PROTOCOL,
    "POST /raft/request-vote": "only nodes send it, and an election fails the run",
    "POST /raft/message": "only nodes send it, to relay a POST /message",
    "POST /raft/stopping": "only nodes send it, once before they stop",
}


def rows() -> list[str]:
    methods = re.findall(r'^\s*case "([\w/]+)"', _source("MCP/RequestHandler.swift"), re.MULTILINE)
    if not methods:
        raise SystemExit("Sources/Protocols/MCP/RequestHandler.swift: found no MCP methods")
    tools = _parse("MCP/Tools/Tools.swift", "Tool", r'"(\w+)"')
    return [
        *_routes(),
        *(f"mcp {method}" for method in ["initialize", *methods]),
        *(f"tool {match[1]}" for match in tools),
        *(f"etcd {method}" for method in etcd_methods()),
    ]


@cache
def etcd_methods() -> dict[str, list[str]]:
    """With their paths in the gateway."""
    matches = _parse("EtcdAPI/EtcdMethods.swift", "EtcdMethod", r'"([^"]*)",\s*\[([^\]]*)\]')
    # The row without a name stands for all unknown methods.
    return {match[1] or "unknown": re.findall(r'"([^"]+)"', match[2]) for match in matches}


def was_requested(row: str, requested: set[str]) -> bool:
    """`requested` has the names of rows, and for routes the method and the actual path."""
    if row == "etcd unknown":
        return any(each.startswith("etcd ") and each[5:] not in etcd_methods() for each in requested)
    pattern = re.sub(r"\{\w+\}", "[^/]+", re.sub(r"\{\w+\.\.\.\}", ".+", row))
    pattern = pattern.replace("[/]", "/?").replace("ANY ", r"\w+ ") + (".+" if row == "etcd Auth/" else "")
    return row in requested or any(map(re.compile(pattern).fullmatch, requested))


def coverage_problems(covered: set[str]) -> list[str]:
    known = rows()
    missing = [f"no case covers the row `{row}`" for row in known if row not in covered and row not in EXEMPT]
    return missing + [f"`{row}` is in no table" for row in sorted((covered | set(EXEMPT)) - set(known))]


def _routes() -> list[str]:
    peers = re.findall(r'case \w+ = "(/[^"]+)"', _source("API/PeerPath.swift"))
    routes = [f"POST {path}" for path in peers]
    for match in _parse("API/Routes.swift", "Route", r'(read|\[\.?(\w*))[^"(]*(?:"([^"]+)"|PathPattern\()'):
        if match[3]:
            routes.append(f"{'GET' if match[1] == 'read' else match[2].upper() or 'ANY'} {match[3]}")
    return routes


def _parse(path: str, constructor: str, arguments: str) -> list[re.Match[str]]:
    """Matches the arguments of every call of a constructor, so that a row in a new form cannot be overlooked."""
    source = _source(path)
    matches = list(re.finditer(rf"\b{constructor}\(\s*{arguments}", source))
    count = len(re.findall(rf"\b{constructor}\(", source))
    if not matches or len(matches) != count:
        raise SystemExit(f"Sources/Protocols/{path}: understood {len(matches)} of {count} rows; update {__file__}")
    return matches


def _source(path: str) -> str:
    return (REPOSITORY / "Sources/Protocols" / path).read_text()
