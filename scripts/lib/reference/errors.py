"""The table of error codes. It comes from /openapi.json, which must have exactly the codes of the Swift sources."""

import re
from collections import defaultdict

from .failure import DOCUMENT, SourceMismatch, require_described
from .markdown import table
from .server import JSON
from .swift import SwiftSources

CODE = r'"(?P<code>[a-z]+(?:_[a-z]+)*)"'
WITH_STATUS = [
    rf"\.(?P<status>\w+), (?:code: |\.error\([^()]*code: )?{CODE}",
    rf"\b(?P<status>badRequest)\( ?{CODE},",
]
WITHOUT_STATUS = [
    rf'(?:\bcode: |\bcode: String = |"code": ){CODE}',
    rf"\b(?:unlessRead|readObject)\( ?{CODE}",
    rf"\.unavailable\([^(),]+, {CODE}",
]
PARSE_ERRORS = rf"(?:case \.(?P<status>\w+)|default): {CODE}"
"""The switch in HTTPParseError.swift."""


def codes_in(sources: SwiftSources) -> dict[str, set[int]]:
    """Each code, with those of its HTTP statuses that appear next to it."""
    statuses = dict(re.findall(r"var (\w+): HTTPStatus \{ HTTPStatus\((\d+)\)", sources.text("HTTPStatus")))
    matches = list(re.finditer(PARSE_ERRORS, sources.text("HTTPParseError")))
    texts = [text for path, text in sources.files.items() if not path.startswith(DOCUMENT) and re.search(CODE, text)]
    text = " ".join(" ".join(texts).split())
    matches += [match for pattern in WITH_STATUS for match in re.finditer(pattern, text) if match["status"] in statuses]
    matches += [match for pattern in WITHOUT_STATUS for match in re.finditer(pattern, text)]
    found: dict[str, set[int]] = defaultdict(set)
    for match in matches:
        status = statuses.get(match.groupdict().get("status"))
        found[match["code"]].update([int(status)] if status else [])
    return dict(found)


def error_table(sources: SwiftSources, openapi: JSON) -> str:
    found = codes_in(sources)
    described = openapi["components"]["schemas"]["ErrorCode"]["x-codes"]
    require_described("error code", found, described, "ErrorCodes.swift")
    rows = []
    for code, details in sorted(described.items()):
        if missing := found[code] - set(details["statuses"]):
            raise SourceMismatch(f"in Sources/{DOCUMENT}ErrorCodes.swift, add the status {min(missing)} to `{code}`")
        rows.append([f"`{code}`", ", ".join(map(str, details["statuses"])), details["meaning"], details["remedy"]])
    return table(["Code", "Status", "Meaning", "Remedy"], rows)
