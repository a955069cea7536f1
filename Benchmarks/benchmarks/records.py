"""Files of results whose rows can be measured separately.

A file has the date, machine and versions of its latest run, `rows` by name, and `problems` that begin with "ROW,". A
row of an earlier run has its own `environment`.
"""

import json
from pathlib import Path
from typing import Any

from testbed.files import replace


def rows(path: Path) -> dict[str, Any]:
    """Each with its `environment`. Empty if nothing is recorded."""
    if not path.exists():
        return {}
    document = json.loads(path.read_text())
    environment = {key: value for key, value in document.items() if key not in ("rows", "problems")}
    return {name: {"environment": environment} | row for name, row in document["rows"].items()}


def write(path: Path, document: dict[str, Any], keeps_other_rows: bool = True) -> None:
    """Replaces rows as a whole, because only figures of the same run are comparable."""
    if keeps_other_rows and path.exists():
        problems = json.loads(path.read_text())["problems"]
        kept = [problem for problem in problems if problem.partition(",")[0] not in document["rows"]]
        document = document | {"problems": kept + document["problems"], "rows": rows(path) | document["rows"]}
    replace(path, json.dumps(document, indent=1) + "\n")
