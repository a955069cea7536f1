"""The short form of each scenario in scripts/prove."""

import os

import pytest
from runner.short_forms import SHORT_FORMS
from testbed import children
from testbed.programs import REPOSITORY

HANG_SECONDS = 1800


@pytest.mark.parametrize(
    "form",
    [pytest.param(f, id=f.name, marks=[getattr(pytest.mark, name) for name in f.markers]) for f in SHORT_FORMS],
)
def test_scenario(form):
    scenario = children.start(os.path.expandvars(f"scripts/prove/{form.command}").split(), cwd=REPOSITORY)
    try:
        assert scenario.wait(HANG_SECONDS) == 0, f"scripts/prove/{form.command}"
    finally:
        children.interrupt(scenario)
