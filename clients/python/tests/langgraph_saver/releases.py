"""The clients of earlier releases, from this repository's history, beside the current one in one process."""

import subprocess
import sys
from functools import cache
from importlib import import_module
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path
from tempfile import TemporaryDirectory

from guide import REPOSITORY
from testbed.history import releases

LAST_RELEASE = list(releases())[-1]

_folders: list[TemporaryDirectory[str]] = []


@cache
def released(release):
    """Its package, with `langgraph` imported."""
    commit = releases()[release]
    _folders.append(TemporaryDirectory())
    folder = Path(_folders[-1].name)
    archive = ["git", "archive", f"{commit}:clients/python/src/raftd"]
    files = subprocess.run(archive, cwd=REPOSITORY, check=True, stdout=subprocess.PIPE).stdout
    subprocess.run(["tar", "x"], input=files, cwd=folder, check=True)
    name = "raftd_" + release.replace(".", "_")
    spec = spec_from_file_location(name, folder / "__init__.py")
    sys.modules[name] = package = module_from_spec(spec)
    spec.loader.exec_module(package)
    import_module(f"{name}.langgraph")
    return package


def saver_of_release(release, client, **options):
    """It takes a MemoryClient, or a client of that release."""
    package = released(release)
    if not isinstance(client, package.Client):
        transport = client._transport
        client = type("View", (package.Client,), {"__init__": lambda _: None, "_transport": transport})()
    return package.langgraph.RaftdSaver(client, **options)


def on_keys(client, **options):
    """A saver that stores new threads in keys, which 0.11 was the last release to do."""
    return saver_of_release("0.11", client, layout="keys", **options)
