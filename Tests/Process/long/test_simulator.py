"""The simulator as a process."""

import pytest
from support.commands import output_of
from testbed.programs import find_simulator

pytestmark = pytest.mark.extended


def test_one_seed_goes_the_same_way_in_two_processes():
    """Hashed collections are seeded anew in each process: an order that leaks from one shows here."""
    command = [find_simulator(), "run", "--faults", "--nodes", 5, "--seed", 4242, "--runs", 1, "--log"]
    first, second = (output_of(*command, seconds=900) for _ in range(2))
    assert "trace " in first
    assert first.split("\n") == second.split("\n")
