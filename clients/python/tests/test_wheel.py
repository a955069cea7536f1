"""The client as pip installs it. All other tests import its sources, beside many other packages."""

import subprocess
import sys
from collections.abc import Iterator
from importlib.metadata import Distribution, distribution
from pathlib import Path
from zipfile import ZipFile

import pytest
from packaging.requirements import Requirement
from testbed.node import Node

CLIENT = Path(__file__).resolve().parents[1]
PROGRAM = """
import asyncio, importlib.util, sys
from raftd import *

assert not importlib.util.find_spec("pytest")

async def read():
    async with AsyncClient(sys.argv[1], timeout=50) as client:
        return await client.get("greeting")

with Client(sys.argv[1], timeout=50) as client:
    client.put("greeting", "hello")
assert asyncio.run(read()).value == b"hello"
"""


@pytest.fixture(scope="module")
def installed(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with the unpacked wheel."""
    folder = tmp_path_factory.mktemp("wheel")
    subprocess.run([sys.executable, "-m", "hatchling", "build", "-t", "wheel", "-d", folder], cwd=CLIENT, check=True)
    (wheel,) = folder.glob("*.whl")
    with ZipFile(wheel) as archive:
        archive.extractall(folder)
    return folder


def files(folder: Path) -> set[Path]:
    return {
        path.relative_to(folder) for path in folder.rglob("*") if path.is_file() and "__pycache__" not in path.parts
    }


def dependencies(package: Distribution) -> Iterator[Path]:
    """The top-level files and folders of all that it requires without extras, transitively."""
    for requirement in map(Requirement, package.requires or []):
        if not requirement.marker or requirement.marker.evaluate({"extra": ""}):
            found = distribution(requirement.name)
            assert found.version in requirement.specifier
            names = {file.parts[0] for file in found.files or []} - {"..", "__pycache__"}
            yield from (Path(str(found.locate_file(name))) for name in names)
            yield from dependencies(found)


def test_it_has_every_source_file(installed: Path) -> None:
    assert files(installed / "raftd") == files(CLIENT / "src/raftd")


def test_it_needs_only_its_declared_dependencies(installed: Path, node: Node) -> None:
    (metadata,) = installed.glob("raftd-*.dist-info")
    for path in set(dependencies(Distribution.at(metadata))):
        (installed / path.name).symlink_to(path)
    # -ES leaves only the standard library and the working directory on the path.
    subprocess.run([sys.executable, "-ES", "-c", PROGRAM, node.url], cwd=installed, check=True)
