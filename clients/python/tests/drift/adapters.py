"""Finds the private names that an adapter uses, and runs its tests without one of them."""

import ast
import os
import re
import subprocess
import sys
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from importlib.util import find_spec
from pathlib import Path

import raftd
from testbed import children
from testbed.programs import REPOSITORY

TESTS = Path(__file__).parents[1]
PRIVATE = re.compile(r"(?!__\w+__$)_+[A-Za-z]\w*")
STACK = re.compile(r"\b(_getframe|currentframe|f_back|f_code|f_locals|f_globals|\w+_stack\(|inspect\.stack)")


@dataclass
class Adapter:
    folder: str
    packages: Sequence[str]
    """The framework's, as they are imported."""
    names: Mapping[str, Sequence[str]]
    """Each private name or module that it uses, with the tests that depend on it, relative to TESTS."""
    own: Collection[str] = ()
    """Names of raftd that also occur in the framework."""

    def check_names(self) -> None:
        """All private names are listed, and only the module `internals` uses them or reads the call stack."""
        problems = []
        folder = Path(raftd.__file__).with_name(self.folder)
        sources = {file.relative_to(folder): file.read_text() for file in sorted(folder.rglob("*.py"))}
        for file, source in sources.items():
            used = self.used_in(source)
            problems += [f"{file}: {name} is not listed" for name in sorted(used - self.names.keys())]
            if not file.name.endswith("internals.py"):
                problems += [f"{file}: move {name} to `internals`" for name in sorted(used & self.names.keys())]
                problems += [f"{file} reads the call stack"] if STACK.search(source) else []
        for name in self.names:
            if name.rpartition(".")[2] not in self._words or not any(name in each for each in sources.values()):
                problems.append(f"{name} is listed, but the adapter or the framework lacks it")
        assert not problems, "\n".join(problems)

    def used_in(self, source: str) -> set[str]:
        found = set(_candidates(ast.parse(source))) - set(self.own)
        return {name for name in found if name in self._words or name.startswith(tuple(self.packages))}

    def check_renamed(self, name: str, folder: Path) -> None:
        """Each of the name's tests passes, or raises the error for an untested release."""
        assert self.names[name], f"no test covers {name}"
        options = ["-p", "drift.renaming", f"--rename={name}", f"--rename-in={','.join(self.packages)}"]
        run_tests(sys.executable, self.names[name], folder, *options)

    @cached_property
    def _words(self) -> set[str]:
        folders = [each for package in self.packages for each in find_spec(package).submodule_search_locations]
        files = [file for folder in folders for file in Path(folder).rglob("*.py")]
        return set().union(*(re.findall(r"\w+", file.read_text()) for file in files))


def run_tests(python: str | Path, tests: Sequence[str], folder: Path, *options: str, **variables: str) -> None:
    """Runs them whatever their tier, in a new process."""
    command = [python, "-Pm", "pytest", "-c", REPOSITORY / "pyproject.toml", "-q", "-rfEs", "-m", "", *options]
    command += [f"--basetemp={folder / 'tests'}", *(TESTS / each for each in tests)]
    env = os.environ | variables | {"PYTHONPATH": os.pathsep.join([str(Path(raftd.__file__).parents[1]), str(TESTS)])}
    child = children.start(command, env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    try:
        print(child.communicate()[0].decode())
    finally:
        children.interrupt(child)
    assert child.returncode == 0, "see the output of pytest"


def _candidates(tree: ast.Module) -> Iterator[str]:
    """Whatever may be private to a framework. A class without a base cannot inherit or override anything."""
    classes = [each for each in ast.walk(tree) if isinstance(each, ast.ClassDef)]
    standalone = {node for each in classes if not each.bases for node in ast.walk(each)}
    for node in ast.walk(tree):
        match node:
            case ast.Attribute(value=ast.Name("self" | "cls")) if node in standalone:
                pass
            case ast.Attribute(attr=name) | ast.Constant(str(name)) | ast.keyword(str(name)):
                yield from filter(PRIVATE.fullmatch, name.split("."))
            case ast.ClassDef(bases=[_, *_], body=body):
                targets = [it for each in body for it in getattr(each, "targets", [getattr(each, "target", each)])]
                yield from filter(PRIVATE.fullmatch, (getattr(it, "name", getattr(it, "id", "")) for it in targets))
            case ast.Import(names):
                yield from (each.name for each in names if _is_internal(each.name))
            case ast.ImportFrom(str(module), names, 0):
                yield from [module] if _is_internal(module) else []
                yield from (each.name for each in names if _is_internal(f"{module}.{each.name}"))
            case ast.Compare() | ast.Call() | ast.Subscript() if STACK.search(text := ast.unparse(node)):
                # The names of functions and their variables need no underscore to be private.
                yield from re.findall(r"'(?!self'|__)(\w+)'", text)


def _is_internal(module: str) -> bool:
    return "internal" in module or any(map(PRIVATE.fullmatch, module.split(".")))
