"""The client tests of the last release, against the current server: all with the release's own clients, and those of
documented behaviour with the current ones. The release's client-tests.toml lists the tests that must fail."""

import shutil
import warnings
from pathlib import Path
from uuid import uuid4

import pytest
from testbed.history import check_out, releases
from testbed.packages import require
from testbed.programs import REPOSITORY

from . import expectations, suites
from .expectations import Expectation

RELEASE = list(releases())[-1]
CLIENT_SOURCES = ["clients/python/src", "clients/javascript/src", "clients/javascript/types"]
SHORT = {"current": ["test_client.py", "client.test.js"], "own": ["test_feed.py"]}
GROUPS = {"agent_sdks/test_file_applications.py": "applications", "copying/test_manual.py": "benchmarks"}
NIGHTLY = pytest.mark.nightly(job="upgrades")
CASES = [
    *(pytest.param(each, files, id=f"short-{each}", marks=pytest.mark.extended) for each, files in SHORT.items()),
    *(pytest.param("own", files, id=f"full-own-{suite}", marks=NIGHTLY) for suite, files in suites.SUITES.items()),
    pytest.param("current", suites.PUBLIC, id="full-current", marks=NIGHTLY),
]


def prepare(release, clients, folder):
    checkout = check_out(release, folder / "checkout")
    # It would reject .venv as soon as a pinned version has changed.
    packages = checkout / "Tests/Testbed/testbed/packages.py"
    packages.write_text(f"{packages.read_text()}\nrequire = lambda group: Path(sys.executable)\n")
    if clients == "current":
        for path in CLIENT_SOURCES:
            shutil.rmtree(checkout / path)
            shutil.copytree(REPOSITORY / path, checkout / path)
    return checkout


def keep(log):
    """Returns a copy, since pytest deletes the folder of a test that passes."""
    folder = REPOSITORY / ".build/test-logs"
    folder.mkdir(parents=True, exist_ok=True)
    return shutil.copy(log, folder / f"released-clients-{uuid4().hex[:8]}.log")


def violations(checkout, files, listed):
    log = checkout.with_name("tests.log")
    outcomes = suites.run(checkout, files, log)
    # Released tests cannot be fixed, and some depend on timing. A failure counts if it recurs in its file alone.
    failed = expectations.unexpected_failures(outcomes, listed)
    for file in dict.fromkeys(test.partition("::")[0] for test in failed):
        again = suites.run(checkout, [file], checkout.with_name("retries.log"))
        if outcomes.pop(file, None):
            outcomes |= again
        for test in failed:
            if again.get(test) == "passed":
                warnings.warn(f"{test} passed only when retried; its failure is in {keep(log)}", stacklevel=1)
                outcomes[test] = "passed"
    failures = [f"{test} failed" for test in expectations.unexpected_failures(outcomes, listed)]
    return failures + expectations.unmet(outcomes, listed)


@pytest.mark.parametrize(("clients", "patterns"), CASES)
def test_exactly_the_listed_tests_fail(clients, patterns, tmp_path):
    checkout = prepare(RELEASE, clients, tmp_path)
    files = suites.find(checkout, patterns)
    assert files
    # The release's own `require` installs nothing.
    for file in GROUPS.keys() & files:
        require(GROUPS[file])
    omitted = {file for suite in suites.SUITES.values() for file in suites.find(checkout, suite)} - set(files)
    listed = [each for each in expectations.load(RELEASE, own_clients=clients == "own") if each.file not in omitted]
    found = violations(checkout, files, listed)
    assert not found, "\n".join([*found, f"See {expectations.path_of(RELEASE)}, and the logs in {tmp_path}"])


@pytest.mark.extended
def test_the_next_release_is_judged_even_if_its_pins_differ(tmp_path):
    checkout = prepare("HEAD", "own", tmp_path)
    project = checkout / "pyproject.toml"
    project.write_text(project.read_text().replace('"anyio==', '"anyio==0.'))
    file = "frameworks/test_planted.py"
    (checkout / "clients/python/tests" / file).write_text("def test_good(node): pass\ndef test_bad(): assert False")
    listed = [Expectation(f"{file}::{name}", "planted") for name in ("test_good", "test_absent")]
    assert violations(checkout, [file, "test_json.py"], listed) == [
        f"{file}::test_bad failed",
        f"{file}::test_good is listed as failing (planted), but has passed",
        f"{file}::test_absent is listed, but there is no such test",
    ]


@pytest.mark.extended
def test_the_first_failure_of_a_retried_test_is_kept(tmp_path):
    checkout = prepare("HEAD", "own", tmp_path)
    (checkout / "clients/python/tests/test_planted.py").write_text(
        "import os\ndef test_flaky(): assert os.path.exists('ran') or os.mkdir('ran'), 'planted cause'"
    )
    with pytest.warns(UserWarning, match="test_flaky passed only when retried") as warned:
        assert violations(checkout, ["test_planted.py"], []) == []
    log = Path(str(warned[0].message).partition(" is in ")[2])
    assert "AssertionError: planted cause" in log.read_text()
    log.unlink()


@pytest.mark.extended
def test_a_replaced_main_module_does_not_reach_the_next_test(tmp_path):
    checkout = prepare("HEAD", "own", tmp_path)
    (checkout / "clients/python/tests/test_planted.py").write_text(
        "import sys\n"
        "def test_first(): sys.modules['__main__'] = sys\n"
        "def test_second(): assert sys.modules['__main__'] is not sys"
    )
    assert set(suites.run(checkout, ["test_planted.py"], tmp_path / "tests.log").values()) == {"passed"}


@pytest.mark.extended
def test_the_client_in_the_virtual_environment_is_rejected(tmp_path):
    checkout = prepare("HEAD", "own", tmp_path)
    shutil.rmtree(checkout / "clients/python/src")
    assert suites.run(checkout, ["test_json.py"], tmp_path / "tests.log") == {"test_json.py": "failed"}
    assert f"raftd is imported from {REPOSITORY}" in (tmp_path / "tests.log").read_text()
