"""The table of error codes. The codes come from the Swift sources, their meanings from errors.toml."""

import re
from collections import defaultdict

from .failure import SourceMismatch, require_described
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
    text = " ".join(" ".join(text for text in sources.files.values() if re.search(CODE, text)).split())
    matches += [match for pattern in WITH_STATUS for match in re.finditer(pattern, text) if match["status"] in statuses]
    matches += [match for pattern in WITHOUT_STATUS for match in re.finditer(pattern, text)]
    found: dict[str, set[int]] = defaultdict(set)
    for match in matches:
        status = statuses.get(match.groupdict().get("status"))
        found[match["code"]].update([int(status)] if status else [])
    return dict(found)


def error_table(sources: SwiftSources, described: JSON) -> str:
    found = codes_in(sources)
    require_described("error code", found, described, "errors.toml")
    rows = []
    for code, (statuses, meaning, remedy) in sorted(described.items()):
        if missing := found[code] - set(statuses):
            raise SourceMismatch(f"in scripts/lib/reference/errors.toml, add the status {min(missing)} to `{code}`")
        if not meaning or not remedy:
            raise SourceMismatch(f"in scripts/lib/reference/errors.toml, give `{code}` a meaning and a remedy")
        rows.append([f"`{code}`", ", ".join(map(str, statuses)), meaning, remedy])
    return table(["Code", "Status", "Meaning", "Remedy"], rows)
