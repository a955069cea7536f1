"""The tables of HTTP routes. Routes.swift lists them; /openapi.json describes most, and routes.toml the others."""

import re
from dataclasses import dataclass

from .failure import SourceMismatch, require_described
from .markdown import blocks, codes, prose, table
from .schemas import shape, type_of
from .server import JSON
from .swift import SwiftSources

SECTIONS = {
    "Keys and watches": r"/v1/(kv|txn|watch)",
    "Session logs": r"/v1/sessions",
    "Heaps": r"/v1/heaps",
    "Leases": r"/v1/leases",
    "Tokens": r"/v1/tokens",
    "Backups": r"/v1/(backup|chunks)",
    "Cluster": r"/v1/cluster|/raft/",
    "Probes and metrics": r"/(livez|readyz|metrics)$",
    "MCP": r"/(mcp|sse|message|\.well-known)",
    "etcd": r"/(v3|version|health|livez/|readyz/)",
    "Other routes": r"",
}
"""A route belongs to the first section whose pattern matches the start of its path."""

ACCESS = {
    "permitted": "",
    "etcd": "",
    "everybody": "no token needed",
    "metrics": "needs `metrics` access",
    "administrator": "administrators",
    "joiningNode": "administrators, or the joining node",
}
BETWEEN_NODES = {"node", "relay"}
PORTS = {"client": "", "cluster": "cluster port", "both": "both ports"}
WRITE_HEADERS = {"Idempotency-Key", "If-Lease", "End-Lease"}
"""Nearly all writes take them, so the rows of routes leave them out."""
MEDIA = {"application/octet-stream": "bytes", "*/*": "bytes"}


@dataclass(frozen=True)
class Route:
    methods: str
    """Separated by commas, without HEAD."""
    path: str
    access: str
    ports: str

    def __str__(self) -> str:
        return f"{self.methods} {self.path}"


def routes_in(sources: SwiftSources) -> list[Route]:
    """In the order of the table, without those that only nodes call."""
    routes = []
    for call in re.split(r"\bRoute\( ?", " ".join(sources.text("Routes").split()))[1:]:
        head = re.match(r'(.+?), (?:"([^"]+)"|PathPattern\([^)]*\)), \.(\w+),', call)
        if head and head[3] in BETWEEN_NODES:
            continue
        if not head or not head[2] or head[3] not in ACCESS:
            raise SourceMismatch(f"scripts/lib/reference/routes.py cannot read `Route({call[:60]}` in Routes.swift")
        methods = re.findall(r"\w+", head[1].replace("read", "get")) or ["get", "post", "delete"]
        ports = re.search(r"\bon: \.(\w+)", call)
        path = head[2].replace("...", "").replace("[/]", "")
        routes.append(Route(", ".join(methods).upper(), path, head[3], ports[1] if ports else "client"))
    probes = re.findall(r'\broute\("(\w+)", "(\w+)"\)', sources.text("EtcdProbes"))
    return routes + [Route("GET", f"/{probe}/{check}", "everybody", "both") for probe, check in probes]


def operations_in(openapi: JSON) -> dict[str, JSON]:
    """By method and path."""
    return {
        f"{method.upper()} {path}": operation
        for path, item in openapi["paths"].items()
        for method, operation in item.items()
        if method != "parameters"
    }


def route_sections(sources: SwiftSources, openapi: JSON, described: dict[str, str]) -> str:
    routes, operations = routes_in(sources), operations_in(openapi)
    if unknown := set(operations) - set(map(str, routes)):
        raise SourceMismatch(f"the binary serves `{min(unknown)}`, which is not in Routes.swift: rebuild it")
    require_described("route", set(map(str, routes)) - set(operations), described, "routes.toml")
    rows: dict[str, list[list[str]]] = {title: [] for title in SECTIONS}
    for route in routes:
        title = next(title for title, pattern in SECTIONS.items() if re.match(pattern, route.path))
        operation = operations.get(str(route))
        details = _details(operation) if operation else [described[str(route)], "", "", ""]
        notes = "; ".join(filter(None, [PORTS[route.ports], ACCESS[route.access]]))
        rows[title].append([f"`{route}`", *details, notes])
    head = ["Request", "Description", "Parameters", "Body", "Response", "Access"]
    return blocks(*(blocks(f"## {title}", table(head, rows[title])) for title in SECTIONS if rows[title]))


def _details(operation: JSON) -> list[str]:
    parameters = [
        f"**`{parameter['name']}`**" if parameter["required"] else f"`{parameter['name']}`"
        for parameter in sorted(operation["parameters"], key=lambda parameter: parameter["in"] != "query")
        if parameter["name"] not in WRITE_HEADERS
    ]
    statuses = sorted(status for status in operation["responses"] if status.startswith("2"))
    response = f"{', '.join(statuses)} {_content(operation['responses'][statuses[0]])}"
    return [prose(operation["summary"]), ", ".join(parameters), _content(operation.get("requestBody", {})), response]


def _schema_names(message: JSON) -> list[str]:
    schemas = [content.get("schema", {}) for content in message.get("content", {}).values()]
    return [schema["$ref"].rpartition("/")[2] for schema in schemas if "$ref" in schema]


def _content(message: JSON) -> str:
    if names := _schema_names(message):
        return f"[{names[0]}](#json-bodies)"
    return ", ".join(MEDIA.get(media, f"`{media}`") for media in message.get("content", {}))


def _parameters(openapi: JSON, place: str) -> dict[str, list[JSON]]:
    """All uses of each parameter, sorted by name."""
    found: dict[str, list[JSON]] = {}
    for operation in operations_in(openapi).values():
        for parameter in operation["parameters"]:
            if parameter["in"] == place:
                found.setdefault(parameter["name"], []).append(parameter)
    return dict(sorted(found.items()))


def parameter_table(openapi: JSON, described: dict[str, str]) -> str:
    parameters = _parameters(openapi, "query")
    require_described("query parameter", parameters, described, "routes.toml")
    rows = []
    for name, uses in parameters.items():
        types = dict.fromkeys(type_of(use["schema"]) for use in uses)
        rows.append([f"`{name}`", "<br>".join(types), described[name]])
    return table(["Parameter", "Type", "Description"], rows)


def header_table(openapi: JSON) -> str:
    rows = [
        [f"`{name}`", "<br>".join(dict.fromkeys(prose(use["description"]) for use in uses))]
        for name, uses in _parameters(openapi, "header").items()
    ]
    return table(["Header", "Description"], rows)


def body_table(openapi: JSON) -> str:
    """The bodies of requests and of successful responses, and those that they refer to."""
    schemas = openapi["components"]["schemas"]
    used = set()
    for operation in operations_in(openapi).values():
        successes = [response for status, response in operation["responses"].items() if status.startswith("2")]
        used |= {name for message in [operation.get("requestBody", {}), *successes] for name in _schema_names(message)}
    used |= {word for name in used for word in re.findall(r"\w+", shape(schemas[name])) if word in schemas}
    return table(["Name", "Fields"], [[name, f"`{shape(schemas[name])}`"] for name in sorted(used)])


def event_names(openapi: JSON) -> str:
    return codes(openapi["components"]["schemas"]["Event"]["properties"]["event"]["enum"])
