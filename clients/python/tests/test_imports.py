"""The modules of a client do not import each other in a cycle, not even for their types."""

import ast
from graphlib import TopologicalSorter
from importlib.util import resolve_name
from pathlib import Path

import pytest
import raftd


def imported(file, package):
    for node in ast.walk(ast.parse(file.read_text())):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            module = resolve_name("." * node.level + (node.module or ""), package)
            yield from (module, *(f"{module}.{alias.name}" for alias in node.names))


@pytest.mark.parametrize("folder", ["_async", "_sync", "_operations", "_conversations"])
def test_there_is_no_import_cycle(folder):
    package = f"raftd.{folder}"
    files = Path(raftd.__file__).with_name(folder).glob("*.py")
    graph = {f"{package}.{file.stem}": set(imported(file, package)) for file in files}
    assert any(names & graph.keys() for names in graph.values())
    TopologicalSorter(graph).prepare()
