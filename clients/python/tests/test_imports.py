"""The direction of the client's imports. Those for types count too."""

import ast
from graphlib import TopologicalSorter
from importlib.util import resolve_name
from pathlib import Path

import pytest
import raftd

ROOT = Path(raftd.__file__).parent
FEATURES = "base http core kv heaps leases logs watch replies jobs client adapters local"
LANGGRAPH = "common log legacy_keys saver store replies copying"
FRAMEWORKS = ["claude_agent", "google_adk", "langgraph", "openai_agents"]
ORDERS = {
    "raftd": ["_version", *(f"_{name}" for name in FEATURES.split()), *FRAMEWORKS],
    "raftd.langgraph": [f"_{name}" for name in LANGGRAPH.split()],
}
"""A part of a package imports only from those before it."""
LEGACY_KEYS = "raftd.langgraph._legacy_keys"
ENTRY_POINTS = {f"raftd.langgraph._saver.{name}" for name in ("layouts", "listing", "saver", "threads")}


@pytest.fixture(scope="module")
def graph():
    """The modules of the client that each one imports."""
    files = {
        ".".join(file.relative_to(ROOT.parent).with_suffix("").parts).removesuffix(".__init__"): file
        for file in ROOT.rglob("*.py")
    }

    def imported(file):
        package = ".".join(file.relative_to(ROOT.parent).parts[:-1])
        for node in ast.walk(ast.parse(file.read_text())):
            if isinstance(node, ast.Import):
                yield from (alias.name for alias in node.names)
            elif isinstance(node, ast.ImportFrom):
                module = resolve_name("." * node.level + (node.module or ""), package)
                yield from (name if (name := f"{module}.{each.name}") in files else module for each in node.names)

    return {module: files.keys() & imported(file) for module, file in files.items()}


def part_of(module, package):
    return module.removeprefix(package + ".").partition(".")[0] if module.startswith(package + ".") else None


@pytest.mark.parametrize("package", ORDERS)
def test_a_folder_imports_only_from_those_before_it(graph, package):
    order = ORDERS[package]
    assert {part_of(module, package) for module in graph} == {None, *order}
    backwards = [
        f"{module} imports {name}"
        for module, names in graph.items()
        for name in names
        if (own := part_of(module, package))
        and (other := part_of(name, package))
        and order.index(other) > order.index(own)
    ]
    assert not backwards


def test_only_a_framework_imports_itself_or_the_public_names(graph):
    for module, names in graph.items():
        own = part_of(module, "raftd")
        assert {part_of(name, "raftd") for name in names}.intersection(FRAMEWORKS) <= {own}, module
        assert own in FRAMEWORKS or "raftd" not in names, module


def test_only_the_entry_points_of_the_saver_import_the_legacy_keys(graph):
    users = {module for module, names in graph.items() if any(name.startswith(LEGACY_KEYS) for name in names)}
    assert {module for module in users if not module.startswith(LEGACY_KEYS)} == ENTRY_POINTS


def test_there_is_no_import_cycle(graph):
    TopologicalSorter(graph).prepare()
