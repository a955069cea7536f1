"""A pytest plugin that simulates a framework's next release, by renaming a word in its source during the import.

A test that raises the adapter's error for an untested release is skipped. So a test should assert in a `finally` block
what must hold even then."""

import codecs
import re
from importlib import metadata
from importlib.machinery import SourceFileLoader

import pytest

UNSUPPORTED = re.compile(r"([\w-]+) (\S+): .* tested with [\d.]+ to [\d.]+", re.DOTALL)


def pytest_addoption(parser):
    parser.addoption("--rename", help="an identifier, or the full name of a module to hide from raftd")
    parser.addoption("--rename-in", help="the framework's packages, separated by commas")


def pytest_load_initial_conftests(early_config):
    options = early_config.known_args_namespace
    name = options.rename
    # To move a module, it suffices that raftd looks for it elsewhere.
    packages = ("raftd.",) if "." in name else tuple(f"{each}." for each in options.rename_in.split(","))
    word = re.compile(rf"(?<!\w){re.escape(name)}(?!\w)".encode())
    renamed = codecs.encode(name, "rot13").encode()
    original = SourceFileLoader.get_code

    def get_code(loader, module):
        if f"{module}.".startswith(packages) and name.encode() in (source := loader.get_data(loader.path)):
            return loader.source_to_code(word.sub(renamed, source), loader.path)
        return original(loader, module)

    SourceFileLoader.get_code = get_code


def is_unsupported(error):
    """Whether it names the installed release and the tested ones. A copy quotes that error in its report."""
    found = UNSUPPORTED.match(str(error).split("could not read the source: RaftdError: ", 1)[-1])
    return bool(found) and metadata.version(found[1]) == found[2]


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call():
    try:
        return (yield)
    except Exception as error:
        if is_unsupported(error):
            pytest.skip(str(error))
        raise
