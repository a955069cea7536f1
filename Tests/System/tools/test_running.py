"""scripts/test reports failures, and leaves nothing behind."""

import os
import re
import shlex
import sys
from pathlib import Path
from signal import SIGINT

import pytest
from testbed.environment import isolate
from testbed.programs import REPOSITORY
from testbed.summary import summarize
from testbed.support.commands import output_of, run
from testbed.support.waiting import eventually
from testbed.swift_tests import show

TESTS = """
def test_good():
    print("output of a test that passed")

def test_bad():
    assert False, "a write is lost"
"""


def run_pytest(folder, source):
    (folder / "test_planted.py").write_text(source)
    options = ["-c", REPOSITORY / "pyproject.toml", "--rootdir", folder, "--junit-xml=full-system.xml"]
    return run(sys.executable, "-m", "pytest", *options, "test_planted.py", cwd=folder)


@pytest.mark.parametrize("before, after", [("a", "a,localhost,127.0.0.1"), ("*", "*")])
def test_the_settings_of_the_shell_reach_no_test(monkeypatch, before, after):
    variables = {"RAFTD_JOIN": "a", "RAFTCTL_TOKEN": "t", "RAFTD_TEST_SEED": "1", "NO_PROXY": before}
    with monkeypatch.context() as patch:
        patch.setattr(os, "environ", variables)
        isolate()
    assert variables == {"RAFTD_TEST_SEED": "1", "NO_PROXY": after, "no_proxy": after}


def test_a_failure_has_its_reason_and_the_command_that_reruns_it(tmp_path, seed):
    status, output = run_pytest(tmp_path, TESTS)
    assert status == 1 and "a test that passed" not in output
    failure, counts = summarize(tmp_path / "full-system.xml")
    assert "a write is lost" in failure and f"rerun: RAFTD_TEST_SEED={seed} " in failure
    assert failure.endswith("scripts/test test_planted.py::test_bad")
    assert counts == "full-system: 1 passed, 1 failed, 0 skipped"


def test_a_swift_failure_names_its_filter(tmp_path):
    report = tmp_path / "quick-swift.xml"
    report.write_text('<a><testcase classname="RaftTests.Votes" name="twice()"><failure/></testcase></a>')
    assert summarize(report)[0].endswith(r"rerun: scripts/test --filter 'Votes/twice\(\)'")


def test_only_the_failures_of_swift_tests_are_shown(tmp_path, capsys):
    failure, crash = "✘ Test b() recorded an issue\n↳ seed 7\n", "a.swift:1: Fatal error: no\nThread 0\n"
    output = f"◇ Test a() started.\nprinted by a\n{failure}✔ Test a() passed\n{crash}"
    assert show(output.splitlines(keepends=True), tmp_path / "output") == 1
    assert capsys.readouterr().out == failure + crash
    assert (tmp_path / "output").read_text() == output


def test_a_nightly_test_needs_a_job(tmp_path):
    status, output = run_pytest(tmp_path, f"import pytest\npytestmark = pytest.mark.nightly\n{TESTS}")
    assert status != 0 and "is in no job" in output


def test_the_workflow_gets_the_jobs_that_the_manual_describes():
    page = (REPOSITORY / "docs/internals/testing.md").read_text().partition("## Nightly jobs")[2]
    jobs = output_of(REPOSITORY / "scripts/test", "--nightly", "--list").splitlines()
    assert sorted(jobs) == sorted(re.findall(r"(?m)^\| `(\w+)` \|", page))


def test_an_unknown_part_is_rejected():
    status, output = run(REPOSITORY / "scripts/test", "fuzz")
    assert status == 64 and "the quick tier has no part fuzz" in output


@pytest.mark.parametrize("is_interrupted", [False, True])
def test_no_process_is_left_behind(spawn, tmp_path, is_interrupted):
    pid = tmp_path / "pid"
    script = f"setsid sleep 600 & echo $! >{shlex.quote(str(pid))}; exec sleep {600 if is_interrupted else 0}"
    program = f"from testbed import orphans; orphans.GRACE_SECONDS = 0; exit(orphans.main(['sh', '-c', {script!r}]))"
    tests = spawn(sys.executable, "-c", program)
    eventually("the daemon", lambda: pid.exists() and pid.read_text())
    if is_interrupted:
        os.kill(tests.process.pid, SIGINT)
    assert tests.wait() == (130 if is_interrupted else 1)
    assert is_interrupted or "sleep 600" in tests.output
    assert not Path("/proc", pid.read_text().strip()).exists()
