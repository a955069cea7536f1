"""The OpenAI Agents SDK's own session, compaction, encryption and resume tests, with RaftdSession as their store."""

import subprocess
from importlib.metadata import version
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from testbed import children
from testbed.packages import ENVIRONMENTS, require
from testbed.programs import REPOSITORY

from .foreign import pytest_command, pytest_environment

SHORT = [
    "memory/test_session.py",
    "memory/test_session_limit.py",
    "memory/test_compaction_suffix.py",
    "extensions/memory/test_encrypt_session.py",
    "deferred_session_writes",
]
ALL = [
    *SHORT,
    "memory/test_compaction_model_visibility.py",
    "memory/test_openai_responses_compaction_session.py",
    "memory/test_session_pending_async_calls.py",
    "test_hitl_session_scenario.py",
    "test_run_impl_resume_paths.py",
    "test_run_state_pending_input.py",
    "test_soft_cancel.py",
]


@pytest.fixture
def sources():
    """The unpacked source archive of the installed version."""
    python = require("dev")
    release = version("openai-agents")
    sources = ENVIRONMENTS / f"openai_agents-{release}"
    if not sources.exists():
        ENVIRONMENTS.mkdir(exist_ok=True)
        with TemporaryDirectory(dir=ENVIRONMENTS) as folder:
            pip = [python, "-m", "pip", "download", "--quiet", "--no-deps", "--no-binary=openai-agents"]
            subprocess.run([*pip, f"openai-agents=={release}"], cwd=folder, check=True)
            subprocess.run(["tar", "--no-same-owner", "-xf", f"{sources.name}.tar.gz"], cwd=folder, check=True)
            Path(folder, sources.name).rename(sources)
    return sources


@pytest.mark.parametrize(
    "files",
    [
        pytest.param(SHORT, id="short", marks=pytest.mark.nightly(job="frameworks", short=True)),
        pytest.param(ALL, id="full", marks=pytest.mark.nightly(job="frameworks")),
    ],
)
def test_the_adapter_passes_the_tests_of_the_sdk(files, sources, member, tmp_path, cleanup):
    variables = pytest_environment(raftd=REPOSITORY / "clients/python/src", tests=sources) | {
        "RAFTD_TEST_URL": member.url,
        # The models are scripted. A request that escapes them must not reach a real service.
        "OPENAI_BASE_URL": member.url,
        "OPENAI_API_KEY": "test_key",
    }
    command = pytest_command(sources, "pytest_asyncio.plugin", "openai_sdk.plugin")
    command += ["-q", "--tb=native", f"--basetemp={tmp_path / 'sdk'}", *(f"tests/{name}" for name in files)]
    child = children.start(command, cwd=sources, env=variables)
    cleanup.callback(children.kill, child)
    assert child.wait() == 0
