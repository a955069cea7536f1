"""The generator's error, and the check that keeps /openapi.json in step with the code."""

from collections.abc import Iterable

DOCUMENT = "Protocols/API/OpenAPI/"
"""The folder under Sources from which /openapi.json is made."""


class SourceMismatch(Exception):
    """The code no longer has what the generator expects. The message says what to edit."""


def require_described(kind: str, found: Iterable[str], described: Iterable[str], file: str) -> None:
    """Raises SourceMismatch unless `file` describes exactly the names that were found in the code."""
    wanted, present = set(found), set(described)
    problems = [f"describe the {kind} `{name}`" for name in sorted(wanted - present)]
    problems += [f"remove the {kind} `{name}`, which is no longer needed" for name in sorted(present - wanted)]
    if problems:
        raise SourceMismatch(f"in Sources/{DOCUMENT}{file}, {'; '.join(problems)}; then rebuild raftd")
