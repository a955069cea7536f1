"""SwiftPM's own commands work without the options that the scripts pass."""

import subprocess

import pytest
from testbed.programs import REPOSITORY
from testbed.support.commands import output_of

pytestmark = [pytest.mark.nightly(job="packaging"), pytest.mark.own_build]


def swift(folder, *arguments):
    subprocess.run([REPOSITORY / "scripts/setup"], check=True)
    subprocess.run(["swift", *arguments, "--scratch-path", folder], cwd=REPOSITORY, check=True)


def test_a_plain_swift_test_passes(tmp_path):
    swift(tmp_path, "test", "--xunit-output", tmp_path / "report.xml")
    assert "<testcase" in (tmp_path / "report-swift-testing.xml").read_text()


def test_a_plain_release_build_gives_both_programs(tmp_path):
    swift(tmp_path, "build", "-c", "release")
    for name in ("raftd", "raftctl"):
        assert output_of(tmp_path / "release" / name, "--version").startswith(f"{name} ")
