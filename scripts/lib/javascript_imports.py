"""Checks the folders of the JavaScript client: the direction of their imports, and that Python has the same ones."""

import posixpath
import re
from collections.abc import Iterator
from pathlib import Path

FOLDERS = ["base", "http", "core", "kv", "heaps", "leases", "logs", "watch", "replies", "jobs", "client"]
"""In both clients. A folder imports only from those before it."""
PYTHON_ONLY = ["adapters", "local"]
ORDER = [*FOLDERS, "claude-agent", "index"]
"""The last two are the package's entry points. `claude-agent` is both a file and a folder."""

IMPORT = re.compile(r"""(?:\bfrom|\bimport\s*\(?)\s*["'`](\.[^"'`]*)["'`]""")
"""A relative import or re-export, including the import of a type in JSDoc."""
COMMENT = re.compile(r"/\*\*.*?\*/", re.DOTALL)
LATER_TYPES = {("logs/session.js", "replies/reply.js")}
"""`Session.reply` returns a Reply, so JSDoc may name that type. The class itself is passed to the constructor."""


def problems(clients: Path) -> list[str]:
    source = clients / "javascript" / "src"
    found = list(_folder_problems(source, clients / "python" / "src" / "raftd"))
    for file in sorted(source.rglob("*.js")):
        found += _import_problems(file.relative_to(source).as_posix(), file.read_text(encoding="utf-8"))
    return found


def _folder_problems(javascript: Path, python: Path) -> Iterator[str]:
    packages = {file.parent.name.removeprefix("_") for file in python.glob("_*/*.py")}
    for name in sorted(packages ^ {*FOLDERS, *PYTHON_ONLY}):
        yield f"the Python client's folders differ in _{name}: give both clients the same ones, as listed in {__file__}"
    for name in FOLDERS:
        if not any((javascript / name).glob("*.js")):
            yield f"clients/javascript/src/{name} is missing: give both clients the same folders"


def _import_problems(path: str, text: str) -> Iterator[str]:
    own = _part_of(path)
    if own not in ORDER:
        yield f"clients/javascript/src/{path} is in none of the folders: {', '.join(FOLDERS)}"
        return
    at_run_time = IMPORT.findall(COMMENT.sub("", text))
    for imported in dict.fromkeys(IMPORT.findall(text)):
        target = posixpath.normpath(posixpath.join(posixpath.dirname(path), imported))
        is_exempt = (path, target) in LATER_TYPES and imported not in at_run_time
        if _part_of(target) not in ORDER[: ORDER.index(own) + 1] and not is_exempt:
            yield f"clients/javascript/src/{path} imports {target}, which comes later: move the shared code to {own}"


def _part_of(path: str) -> str:
    return path.partition("/")[0].removesuffix(".js")
