"""Each adapter's tests and generated agents, on the oldest and the newest release of its framework.

Once the newest has passed, pin it in pyproject.toml and name it in raftd/_adapters/frameworks.py."""

import os
import re
import subprocess
import sys
import tomllib

import pytest
from packaging.requirements import Requirement
from raftd._adapters.frameworks import TESTED
from testbed.packages import pins
from testbed.programs import REPOSITORY

from .adapters import TESTS, run_tests

SHARED = ["agent_sdks/test_replies.py", "agent_sdks/test_users.py", "agent_sdks/test_fresh_loads.py"]
ADAPTERS = {
    "openai": (["openai-agents"], ["agent_sdks/test_*openai*.py", "agent_sdks/test_approvals.py", *SHARED]),
    "claude": (["claude-agent-sdk"], ["agent_sdks/test_*claude*.py", *SHARED]),
    "adk": (["google-adk"], ["agent_sdks/test_*adk*.py", *SHARED]),
    "langgraph": (["langgraph", "langgraph-checkpoint"], ["frameworks/test_*langgraph*.py", "langgraph_saver"]),
}
"""The packages and the tests."""


def uv(*arguments):
    command = [sys.executable, "-m", "uv", "--quiet", *arguments]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def test_the_tested_releases_are_the_declared_and_the_pinned_ones():
    pinned = {Requirement(each).name: each.partition("==")[2] for each in pins("dev")}
    assert {name: pinned[name] for name in TESTED} == {name: newest for name, (_, newest) in TESTED.items()}
    extras = tomllib.loads((TESTS.parent / "pyproject.toml").read_text())["project"]["optional-dependencies"]
    minimums = dict(each.split(">=") for requirements in extras.values() for each in requirements)
    for name, (oldest, _) in TESTED.items():
        assert f"{oldest}.".startswith(f"{minimums[name]}.")


@pytest.mark.parametrize("package", ["langgraph", "langgraph-checkpoint", "pydantic"])
def test_a_package_below_its_minimum_fails_the_import(package, tmp_path):
    (folder := tmp_path / f"{package.replace('-', '_')}-1.2.25.dist-info").mkdir()
    (folder / "METADATA").write_text(f"Name: {package}\nVersion: 1.2.25\n")
    command = [sys.executable, "-c", f"import sys; sys.path.insert(0, {str(tmp_path)!r}); import raftd.langgraph"]
    printed = subprocess.run(command, stderr=subprocess.PIPE, text=True).stderr
    minimum = re.search(rf"needs {package} (\S+) or later, not 1.2.25: pip install", printed)[1]
    assert f'"{package}>={minimum}"' in (TESTS.parent / "pyproject.toml").read_text()


@pytest.mark.nightly(job="frameworks")
@pytest.mark.parametrize("release", ["oldest", "newest"])
@pytest.mark.parametrize("adapter", ADAPTERS)
def test_an_adapter(adapter, release, tmp_path):
    packages, patterns = ADAPTERS[adapter]
    python = tmp_path / "venv/bin/python"
    uv("venv", "--python", sys.executable, tmp_path / "venv")
    uv("pip", "install", "--python", python, "--editable", REPOSITORY, *pins("dev"))
    # A second step, so that no pin holds the framework back.
    wanted = [f"{name}=={TESTED[name][0]}" if release == "oldest" else name for name in packages]
    wanted += ["langchain", "langgraph-checkpoint-sqlite"] if adapter == "langgraph" else []
    uv("pip", "install", "--python", python, *wanted, *(["--upgrade"] if release == "newest" else []))
    version = "import importlib.metadata as m, sys; print({name: m.version(name) for name in sys.argv[1:]})"
    subprocess.run([python, "-c", version, *packages], check=True)
    tests = [file for pattern in patterns for file in sorted(TESTS.glob(pattern))]
    tiers = "not nightly or nightly(job='replies')"
    agents = os.environ.get("RAFTD_SEEDS", "1" if adapter == "claude" else "5")
    run_tests(python, tests, tmp_path, "-n2", "-m", tiers, RAFTD_SEEDS=agents, TESTBED_UNPINNED="1")
