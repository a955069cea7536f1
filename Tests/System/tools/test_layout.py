"""Every check is in a tier, and the parts of the test project import only the testbed."""

import ast
import re
import tomllib

import pytest
from testbed.programs import REPOSITORY
from testbed.support.commands import output_of, run

NOXFILE = (REPOSITORY / "noxfile.py").read_text()
COMMANDS = [
    f"{script} {name}"
    for script in ("prove", "measure")
    for name in re.findall(r"(?m)^#   (\S+)", (REPOSITORY / "scripts" / script).read_text())
]
OWNERS = {
    "tools": ["Tests/Testbed/tools", "Tests/System/tools"],
    "benchmarks": ["Benchmarks"],
    "System": ["Tests/System"],
}
"""The only folders that may import each package."""


def files(*patterns):
    listing = output_of("git", "ls-files", "--cached", "--others", "--exclude-standard", *patterns, cwd=REPOSITORY)
    return [path for name in listing.splitlines() if (path := REPOSITORY / name).exists()]


def outside(paths, folders):
    return [path for path in paths if not any(path.is_relative_to(REPOSITORY / folder) for folder in folders)]


def test_every_tool_is_in_a_tier():
    jobs = set(re.findall(r'"(prove [\w-]+)', NOXFILE))
    # test_short_runs.py runs `released`.
    others = {"prove released"}
    assert {command for command in COMMANDS if command.startswith("prove ")} == jobs | others


def test_every_test_file_is_in_a_tier():
    settings = tomllib.loads((REPOSITORY / "pyproject.toml").read_text())["tool"]["pytest"]["ini_options"]
    # test_refund_example.py runs the example's own test, as a user would.
    assert outside(files("**/test_*.py"), settings["testpaths"]) == [REPOSITORY / "examples/test_refund.py"]
    assert {path.parent for path in files("*.test.js")} == {REPOSITORY / "clients/javascript/tests"}
    manifest = (REPOSITORY / "Package.swift").read_text()
    assert outside(files("Tests/*.swift"), re.findall(r'path: "(.+?)"', manifest)) == []


def test_the_build_of_the_image_sees_every_target():
    included = re.findall(r"(?m)^!(.+)", (REPOSITORY / ".dockerignore").read_text())
    targets = re.findall(r'path: "(.+?)"', (REPOSITORY / "Package.swift").read_text())
    assert outside([REPOSITORY / path for path in targets], included) == []


def test_every_linter_is_in_a_tier():
    script = (REPOSITORY / "scripts/check").read_text()
    parts = set(" | ".join(re.findall(r"(?m)^ {8}([a-z][a-z |-]*)\)", script)).split(" | "))
    usual = re.search(r"usual=\((.*)\)", script)[1].split()
    assert parts == {*usual, *re.search(r'"check (.*?)"', NOXFILE)[1].split()}


def forbidden_imports(path):
    for node in ast.walk(ast.parse(path.read_text())):
        match node:
            case ast.Import(names=names):
                modules = [alias.name for alias in names]
            case ast.ImportFrom(module=module, level=0):
                modules = [module]
            case ast.ImportFrom(level=level) if path.parents[level - 1] == REPOSITORY / "Tests/System":
                yield "another feature's folder"
                continue
            case ast.Attribute(value=ast.Attribute(value=ast.Name("sys"), attr="path")):
                yield "sys.path"
                continue
            case _:
                continue
        yield from (name for name in modules if outside([path], OWNERS.get(name.partition(".")[0], [""])))


def test_shared_code_comes_only_from_the_testbed():
    assert {str(path): found for path in files("*.py") if (found := list(forbidden_imports(path)))} == {}
    assert files("*requirements*.txt", "Tests/Unit/Support/*.py") == []


def test_every_command_is_listed():
    sources = "".join(path.read_text() for path in files("Tests/Testbed/tools/*.py", "Benchmarks/*.py"))
    assert sorted(re.findall(r"Usage: scripts/(\w+ [\w-]+)", sources)) == sorted(COMMANDS)


@pytest.mark.parametrize(("arguments", "status"), [([], 0), (["--help"], 0), (["si"], 64), (["*"], 64), (["sim "], 64)])
def test_a_missing_or_wrong_name_lists_the_commands(arguments, status):
    outcome = run(REPOSITORY / "scripts/prove", *arguments)
    assert outcome.status == status
    assert "\n  torture " in outcome.output


@pytest.mark.extended
@pytest.mark.parametrize("command", COMMANDS)
def test_commands_explain_themselves(command):
    assert f"scripts/{command}" in output_of(*f"scripts/{command} --help".split(), cwd=REPOSITORY)
