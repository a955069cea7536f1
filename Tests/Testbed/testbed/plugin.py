"""The pytest plugin: implements the markers of pyproject.toml, builds the binaries, and records how to rerun a test."""

import os
import shlex
import sys
from random import SystemRandom

import pytest

from . import builds
from .environment import isolate
from .packages import require_debian

pytest.register_assert_rewrite("testbed.support")

SEGMENT_SIZE = "9MiB"
"""A node zero-fills two segments. This is the smallest size that holds the largest write."""
NIGHTLY_HANG_SECONDS = 6 * 3600


def pytest_configure() -> None:
    isolate()
    # The workers of xdist inherit it.
    os.environ["RAFTD_TEST_SEED"] = os.environ.get("RAFTD_TEST_SEED") or str(SystemRandom().randrange(1_000_000))


def pytest_report_header() -> str:
    return f"RAFTD_TEST_SEED={os.environ['RAFTD_TEST_SEED']}"


def pytest_itemcollected(item: pytest.Function) -> None:
    """Adds the `pytestmark` of the test's packages, and the markers that others imply."""
    package = item.module.__name__
    while package := package.rpartition(".")[0]:
        if marker := getattr(sys.modules[package], "pytestmark", None):
            item.add_marker(marker)
    if _has_marker(item, "debian", "root"):
        item.add_marker("extended")
    if nightly := item.get_closest_marker("nightly"):
        # noxfile.py finds the jobs in the sources.
        if f'nightly(job="{nightly.kwargs.get("job")}"' not in item.path.read_text():
            raise pytest.UsageError(f'{item.nodeid} is in no job: write nightly(job="NAME") in its file')
        item.add_marker(pytest.mark.timeout(NIGHTLY_HANG_SECONDS))


def pytest_collection_finish(session: pytest.Session) -> None:
    if not session.items or session.config.getoption("collectonly"):
        return
    if packages := {name for item in session.items for marker in item.iter_markers("debian") for name in marker.args}:
        require_debian(*sorted(packages))
    if all(_has_marker(item, "own_build") for item in session.items):
        return
    os.environ.update(builds.for_nodes(is_quick=all(_has_marker(item, "smoke") for item in session.items)))


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    item.user_properties.append(("rerun", _rerun_command(item)))
    if _has_marker(item, "root") and os.geteuid() != 0:
        # A nightly job that ran nothing must not pass.
        end = pytest.fail if _has_marker(item, "nightly") else pytest.skip
        end("needs root, to mount a file system or create a namespace")
    os.environ["RAFTD_SEGMENT_SIZE"] = SEGMENT_SIZE
    if _has_marker(item, "default_segments", "nightly"):
        del os.environ["RAFTD_SEGMENT_SIZE"]


def _rerun_command(item: pytest.Item) -> str:
    settings = [f"{name}={shlex.quote(os.environ.get(name, ''))}" for name in ("RAFTD_TEST_SEED", "RAFTD_BIN_DIR")]
    tier = ["--nightly"] if _has_marker(item, "nightly") else []
    return " ".join([*settings, "scripts/test", *tier, shlex.quote(item.nodeid)])


def _has_marker(item: pytest.Item, *names: str) -> bool:
    return any(item.get_closest_marker(name) for name in names)
