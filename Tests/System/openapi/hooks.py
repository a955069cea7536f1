"""What /openapi.json cannot say, or schemathesis cannot do by itself."""

import re
from urllib.parse import unquote

import schemathesis
from schemathesis import BaseSchema, Case, HookContext


@schemathesis.hook
def after_load_schema(context: HookContext, schema: BaseSchema) -> None:
    # Against the JSON Schema of OpenAPI 3.1, which covers the excluded operations too.
    schema.validate()


def beyond_64_bits(value: object) -> object:
    """The document's integers are signed, for generated clients. The node also accepts the larger unsigned ones."""
    if isinstance(value, dict):
        return {name: beyond_64_bits(each) for name, each in value.items()}
    if isinstance(value, list):
        return [beyond_64_bits(each) for each in value]
    is_unsigned = re.fullmatch(r"[0-9]{19,20}", str(value)) and 1 << 63 <= int(value) < 1 << 64
    return type(value)(1 << 64) if is_unsigned and isinstance(value, int | str) else value


@schemathesis.hook
def before_call(context: HookContext, case: Case, kwargs: dict) -> None:
    case.query.update(beyond_64_bits(dict(case.query)))
    if isinstance(case.body, dict):
        case.body.update(beyond_64_bits(case.body))
    # Its example of a header is "0", whatever the pattern says.
    for name in ("If-Lease", "End-Lease"):
        if case.headers.get(name) == "0":
            case.headers[name] = "task-7;91"
    for name in ("If-Match", "If-None-Match"):
        if case.headers.get(name) == "0":
            case.headers[name] = '"7"'
    # A write has one condition of each kind.
    for first, second in (("If-Lease", "End-Lease"), ("If-Match", "If-None-Match")):
        if first in case.headers and second in case.headers:
            del case.headers[second]
    # Released programs may send other values with this request, so they are ignored.
    if (case.method, case.path) == ("DELETE", "/v1/sessions/{name}") and case.headers.get("If-None-Match") != "*":
        case.headers.pop("If-None-Match", None)
    # A repeated tag counts once toward the limit.
    if isinstance(tags := case.query.get("tag"), list):
        case.query["tag"] = [tag for place, tag in enumerate(tags) if tag not in tags[:place]]
    # A digest must be that of the body, and an event ID one that the server has sent.
    case.headers.pop("Repr-Digest", None)
    if "Last-Event-ID" in case.headers:
        case.headers["Last-Event-ID"] = "_".join(["0" * 16] * 3) if case.path.endswith("/stream") else "1.0"
    # The event ID takes precedence, and the revision is then not validated.
    if "from_revision" in case.query:
        case.headers.pop("Last-Event-ID", None)
    if case.path.endswith("/stream"):
        # Likewise, only the position that takes precedence is validated.
        if case.query.keys() & {"offset", "start_after", "epoch"}:
            case.headers.pop("Last-Event-ID", None)
        if case.query.keys() & {"start_after", "epoch"}:
            case.query.pop("offset", None)
        # Nobody writes the entry that it would wait for.
        if case.query.get("live") in ("long-poll", "sse"):
            del case.query["live"]
    # The cursor must come from a previous response.
    if case.path == "/v1/changes":
        case.query.pop("cursor", None)
    # A watch has one session log or a prefix.
    if {"session", "sessions"} <= case.query.keys():
        del case.query["sessions"]
    # A writer needs a lease.
    if isinstance(case.body, dict) and "writer" in case.body and "End-Lease" not in case.headers:
        case.headers.setdefault("If-Lease", "task-7;91")
    # A key ends after a time or with a lease, not both, and then has at most 509 bytes.
    if {"ttl", "lease"} <= case.query.keys():
        del case.query["lease"]
    if "ttl" in case.query and len(f"{case.path_parameters} {case.body}") > 500:
        del case.query["ttl"]
    # A level of the tree shows keys without their values.
    if {"delimiter", "values"} <= case.query.keys():
        del case.query["values"]
    # Nobody releases the lease that it would wait for.
    for members in (case.query, case.body):
        if isinstance(members, dict) and str(members.get("wait")).replace(".", "", 1).isdigit():
            members["wait"] = 0
    # A key stands once in each branch.
    for branch in ("then", "else", "keys"):
        if isinstance(case.body, dict) and isinstance(case.body.get(branch), list):
            case.body[branch] = case.body[branch][:1]
    # A write cannot both set and unset a name.
    if (
        isinstance(case.body, dict)
        and isinstance(case.body.get("set"), dict)
        and isinstance(case.body.get("unset"), list)
    ):
        case.body["unset"] = [
            name for name in case.body["unset"] if not isinstance(name, str) or name not in case.body["set"]
        ]
    if case.path == "/v1/sessions":
        # With this order, the cursor must come from a previous page.
        if case.query.get("order") == "changed" and isinstance(case.query.get("start_after"), str):
            del case.query["start_after"]
        # The state is part of the details.
        if str(case.query.get("state")).lower() == "true" and str(case.query.get("detail")).lower() == "false":
            del case.query["detail"]
    if case.path == "/v1/search":
        # The cursor must come from a previous page, and the limit of the text counts bytes.
        if isinstance(case.query.get("start_after"), str):
            del case.query["start_after"]
        if isinstance(case.query.get("text"), str):
            case.query["text"] = case.query["text"].encode("ascii", "replace").decode()
    # Only a write of staged entries sets the time of its change.
    if isinstance(case.body, dict) and re.match(r"\d{4}-\d\d-\d\d[Tt]", str(case.body.get("changed_at"))):
        case.body["changed_at"] = "2024" + case.body["changed_at"][4:]
        if case.body.get("staged") is None:
            del case.body["changed_at"]
    # A timestamp is between 1970 and 9999 in UTC.
    if case.path.endswith("/stage") and isinstance(case.body, dict) and isinstance(case.body.get("append"), list):
        for entry in case.body["append"]:
            if isinstance(entry, dict) and re.match(r"\d{4}-\d\d-\d\d[Tt]", str(entry.get("timestamp"))):
                entry["timestamp"] = "2024" + entry["timestamp"][4:]
    # A revision is written without a fraction.
    if isinstance(case.body, dict) and isinstance(case.body.get("compare"), list):
        for comparison in case.body["compare"]:
            if isinstance(comparison, dict) and isinstance(comparison.get("revision"), float):
                comparison["revision"] = int(comparison["revision"])
    if "/backup" in case.path and isinstance(case.body, dict):
        # So are the numbers of a backup.
        for name, value in case.body.items():
            if isinstance(value, float) and value.is_integer():
                case.body[name] = int(value)
        # The limit of a location counts bytes, not characters.
        for name in ("location", "host"):
            if isinstance(case.body.get(name), str):
                case.body[name] = case.body[name].encode("ascii", "replace").decode()
    # Only keys have leases of such names.
    if "/leases/" in case.path and unquote(str(case.path_parameters.get("name"))).startswith("kv/"):
        case.path_parameters["name"] = "task-7"
