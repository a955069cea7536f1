"""The tables of HTTP routes. They come from /openapi.json, which must have every route of Routes.swift."""

import re

from .failure import SourceMismatch, require_described
from .markdown import blocks, codes, prose, table
from .schemas import shape, type_of
from .server import JSON
from .swift import SwiftSources

ACCESS = {
    "token": "",
    "everybody": "no token needed",
    "metrics": "needs `metrics` access",
    "administrator": "administrators",
    "joining-node": "administrators, or the joining node",
}
PORTS = {("client",): "", ("cluster",): "cluster port", ("client", "cluster"): "both ports"}
BETWEEN_NODES = {"node", "relay"}
"""The values of Route.Access that mark the internal routes."""
WRITE_HEADERS = {"Idempotency-Key", "If-Lease", "End-Lease"}
"""Nearly all writes take them, so the rows of routes leave them out."""
MEDIA = {"application/octet-stream": "bytes", "*/*": "bytes"}


def routes_in(sources: SwiftSources) -> set[str]:
    """Methods and paths, without HEAD and the routes that only nodes call. A route for any method counts as GET."""
    routes = set()
    for call in re.split(r"\bRoute\( ?", " ".join(sources.text("Routes").split()))[1:]:
        head = re.match(r'(.+?), (?:"([^"]+)"|PathPattern\([^)]*\)), \.(\w+),', call)
        if head and head[3] in BETWEEN_NODES:
            continue
        if not head or not head[2]:
            raise SourceMismatch(f"scripts/lib/reference/routes.py cannot read `Route({call[:60]}` in Routes.swift")
        path = head[2].replace("...", "").replace("[/]", "")
        methods = re.findall(r"\w+", head[1].replace("read", "get")) or ["get"]
        routes |= {f"{method.upper()} {path}" for method in methods}
    probes = re.findall(r'\broute\("(\w+)", "(\w+)"\)', sources.text("EtcdProbes"))
    return routes | {f"GET /{probe}/{check}" for probe, check in probes}


def operations_in(openapi: JSON) -> dict[str, JSON]:
    """By method and path."""
    return {
        f"{method.upper()} {path}": operation
        for path, item in openapi["paths"].items()
        for method, operation in item.items()
        if method != "parameters"
    }


def route_sections(sources: SwiftSources, openapi: JSON) -> str:
    """One section for each tag. Raises SourceMismatch unless the document has exactly the routes of the sources."""
    routes, operations = routes_in(sources), operations_in(openapi)
    known = {request for request in operations if {request, f"GET {request.split()[1]}"} & routes}
    if unknown := set(operations) - known:
        raise SourceMismatch(f"the binary serves `{min(unknown)}`, which is not in Routes.swift: rebuild it")
    require_described("route", routes, routes & known, "OpenAPITag+*.swift")
    head = ["Request", "Description", "Parameters", "Body", "Response", "Access"]
    sections = []
    for tag in openapi["tags"]:
        rows = [
            [f"`{request}`", *_details(operation), _access(operation)]
            for request, operation in operations.items()
            if tag["name"] in operation["tags"]
        ]
        sections.append(blocks(f"## {tag['x-displayName']}", prose(tag["description"]), table(head, rows)))
    return blocks(*sections)


def _access(operation: JSON) -> str:
    return "; ".join(filter(None, [PORTS[tuple(operation["x-ports"])], ACCESS[operation["x-access"]]]))


def _details(operation: JSON) -> list[str]:
    parameters = [
        f"**`{parameter['name']}`**" if parameter["required"] else f"`{parameter['name']}`"
        for parameter in sorted(operation["parameters"], key=lambda parameter: parameter["in"] != "query")
        if parameter["name"] not in WRITE_HEADERS
    ]
    statuses = sorted(status for status in operation["responses"] if status.startswith("2"))
    statuses = statuses or [next(iter(operation["responses"]))]
    response = f"{', '.join(statuses)} {_content(operation['responses'][statuses[0]])}".strip()
    return [prose(operation["summary"]), ", ".join(parameters), _content(operation.get("requestBody", {})), response]


def _schema_names(message: JSON) -> list[str]:
    schemas = [content.get("schema", {}) for content in message.get("content", {}).values()]
    return [schema["$ref"].rpartition("/")[2] for schema in schemas if "$ref" in schema]


def _content(message: JSON) -> str:
    forms = (
        f"[{content['schema']['$ref'].rpartition('/')[2]}](#json-bodies)"
        if "$ref" in content.get("schema", {})
        else MEDIA.get(media, f"`{media}`")
        for media, content in message.get("content", {}).items()
    )
    return ", ".join(dict.fromkeys(forms))


def _meanings(openapi: JSON, place: str) -> list[tuple[str, str, str]]:
    """The name, type and description of each meaning of each parameter, sorted by name.

    If a parameter has several meanings, each names its routes. The most common one is last.
    """
    found: dict[str, dict[tuple[str, str], list[str]]] = {}
    for request, operation in operations_in(openapi).items():
        for parameter in operation["parameters"]:
            if parameter["in"] == place:
                meaning = (type_of(parameter["schema"]) if place == "query" else "", prose(parameter["description"]))
                found.setdefault(parameter["name"], {}).setdefault(meaning, []).append(request)
    rows = []
    for name, meanings in sorted(found.items()):
        *rare, (common, requests) = sorted(meanings.items(), key=lambda item: len(item[1]))
        rows += [(f"`{name}` in {codes(routes)}", *meaning) for meaning, routes in rare]
        where = f" in {codes(requests)}" if len(requests) == 1 else " in other routes"
        rows.append((f"`{name}`{where if rare else ''}", *common))
    return rows


def _descriptions(uses: list[JSON]) -> str:
    return "<br>".join(dict.fromkeys(prose(use["description"]) for use in uses))


def parameter_table(openapi: JSON) -> str:
    return table(["Parameter", "Type", "Description"], [list(row) for row in _meanings(openapi, "query")])


def header_table(openapi: JSON) -> str:
    rows = [[name, description] for name, _, description in _meanings(openapi, "header")]
    return table(["Header", "Description"], rows)


def response_header_table(openapi: JSON) -> str:
    responses = [
        response for operation in operations_in(openapi).values() for response in operation["responses"].values()
    ]
    found: dict[str, list[JSON]] = {}
    for response in [*responses, *openapi["components"]["responses"].values()]:
        for name, header in response.get("headers", {}).items():
            found.setdefault(name, []).append(header)
    return table(["Header", "Description"], [[f"`{name}`", _descriptions(found[name])] for name in sorted(found)])


def body_table(openapi: JSON) -> str:
    """The bodies of requests and of successful responses, and those that they refer to."""
    schemas = openapi["components"]["schemas"]
    used = set()
    for operation in operations_in(openapi).values():
        successes = [response for status, response in operation["responses"].items() if status.startswith("2")]
        used |= {name for message in [operation.get("requestBody", {}), *successes] for name in _schema_names(message)}
    used |= {word for name in used for word in re.findall(r"\w+", shape(schemas[name])) if word in schemas}
    return table(["Name", "Fields"], [[name, _fields(schemas[name])] for name in sorted(used)])


def _fields(schema: JSON) -> str:
    fields = shape(schema)
    return f"`{fields}`" if fields and fields != "[…]" else prose(schema["description"])


def event_names(openapi: JSON) -> str:
    return codes(openapi["components"]["schemas"]["Event"]["properties"]["event"]["enum"])
