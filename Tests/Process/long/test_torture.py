"""A short, fixed part of the runs under all kinds of faults."""

from support.commands import output_of
from testbed.programs import REPOSITORY, find_simulator


def test_real_nodes_survive_a_minute_of_everything():
    assert "no violation" in output_of(REPOSITORY / "scripts/prove/torture", "--minutes", 1, "--seed", 1, seconds=300)


def test_one_seed_goes_the_same_way_in_two_processes():
    """Hashed collections are seeded anew in each process: an order that leaks from one shows here."""
    command = [find_simulator(), "run", "--faults", "--nodes", 5, "--seed", 4242, "--runs", 1, "--log"]
    first, second = (output_of(*command, seconds=300) for _ in range(2))
    assert "trace " in first
    assert first.split("\n") == second.split("\n")
