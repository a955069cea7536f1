"""Removes from a record what differs between two runs of the same release."""

import re
from typing import Any

Record = dict[str, list[Any]]
"""What one run of a program has observed, by aspect, such as "results" or "watch"."""
VARYING_FIELDS = re.compile(
    r"\w*revision|put|epoch|token|timestamp|changed_?at|expires_?in|remaining|offset|cursor|temp:last_update_time", re.I
)
"""The result of `put` is a revision."""
VARYING_TEXT = {
    r"gAAAA[\w=-]+": "CIPHERTEXT",
    r"[0-9a-f]{33,}": "CHECKPOINT",
    r"/values/[0-9a-f]{16}": "/values/ID",
    r"[0-9a-f]{8}(-?[0-9a-f]{4}){3}-?[0-9a-f]{12}": "ID",
    r"claude/[^/]+/": "claude/PROJECT/",
    r"subagents%2Fagent-[0-9a-f]+": "subagents%2Fagent-ID",
    r"^\d+(\.\d+)$": r"REVISION\1",
    r"(?m)^id: .*": "id: ID",
}


def normalized(value: Any, field: str = "") -> Any:
    """A varying field keeps its type, and whether it is zero or null."""
    if isinstance(value, dict):
        return {normalized(name): normalized(each, name) for name, each in sorted(value.items())}
    if isinstance(value, list):
        return [normalized(each) for each in value]
    if value and VARYING_FIELDS.fullmatch(field):
        return "text" if isinstance(value, str) else "number"
    if isinstance(value, str):
        for pattern, placeholder in VARYING_TEXT.items():
            value = re.sub(pattern, placeholder, value)
    return value
