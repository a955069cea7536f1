"""A fixed part of the simulation and of the crash points."""

import pytest
from testbed.programs import find_simulator
from testbed.support.commands import output_of, run

pytestmark = [pytest.mark.extended, pytest.mark.timeout(1900)]


@pytest.mark.parametrize(
    ("command", "status"),
    [
        # The seeds that catch the mutants.
        pytest.param("run --faults --nodes 3-5 --seed 1 --runs 15", 0, marks=pytest.mark.ci),
        ("run --faults --nodes 5 --seed 1 --runs 30", 0),
        pytest.param("crash-points --short --workload contents", 0, marks=pytest.mark.ci),
        ("crash-points --short", 0),
        # A simulation that passes without fsync proves nothing.
        ("run --faults --only crash --seed 1 --runs 10 --without-sync", 1),
    ],
)
def test_raftsim(command, status):
    outcome = run(find_simulator(), *command.split(), seconds=1800)
    assert outcome.status == status, outcome.output


def test_one_seed_goes_the_same_way_in_two_processes():
    """Hashed collections are seeded anew in each process: an order that leaks from one shows here."""
    command = [find_simulator(), "run", "--faults", "--nodes", 5, "--seed", 4242, "--runs", 1, "--log"]
    first, second = (output_of(*command, seconds=900) for _ in range(2))
    assert "trace " in first
    assert first.split("\n") == second.split("\n")
