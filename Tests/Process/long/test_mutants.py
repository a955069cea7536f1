"""The bugs of Tests/Mutants, which are put in on purpose."""

from support.commands import output_of
from testbed.programs import REPOSITORY

SCRIPT = REPOSITORY / "scripts/prove/mutants"


def test_all_still_apply():
    output_of(SCRIPT, "--check")


def test_two_of_them_are_caught():
    assert "2 of 2 mutants caught" in output_of(SCRIPT, "--rotate", 2, seconds=1800)
