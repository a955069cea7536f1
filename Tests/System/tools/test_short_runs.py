"""A short run of each tool that needs no build of its own."""

import pytest
from testbed import children
from testbed.programs import REPOSITORY

extended = pytest.mark.extended


@pytest.mark.timeout(1800)
@pytest.mark.default_segments
@pytest.mark.parametrize(
    "command",
    [
        pytest.param("torture --minutes 1 --seed 1", marks=pytest.mark.root),
        pytest.param("stalls --short --seed 1", marks=extended),
        pytest.param("bounded --short", marks=extended),
        pytest.param("sim --runs 2 --jobs 1", marks=extended),
        pytest.param("released", marks=pytest.mark.smoke),
        "mutants --check",
    ],
    ids=lambda command: command.split()[0],
)
def test_tool(command):
    tool = children.start(f"scripts/prove {command}".split(), cwd=REPOSITORY)
    try:
        assert tool.wait() == 0, f"scripts/prove {command}"
    finally:
        children.interrupt(tool)
