"""Rounds in which systems alternate, so that a change in the machine's speed affects all of them."""

from collections.abc import Callable, Iterator
from typing import TypeVar

from testbed.node import NodeFailure

T = TypeVar("T")


def interleave(systems: list[str], rounds: int) -> Iterator[tuple[int, str]]:
    """The round, from 0, and the system of each run. Each round starts with the next system."""
    for number in range(rounds):
        for position in range(len(systems)):
            yield number, systems[(number + position) % len(systems)]


def measure_rounds(
    systems: list[str], rounds: int, measure: Callable[[str], T], problems: Callable[[str, T], list[str]]
) -> tuple[dict[str, list[T]], list[str]]:
    """The runs that yielded figures, by system, and all problems."""
    runs: dict[str, list[T]] = {system: [] for system in systems}
    failures = []
    for number, system in interleave(systems, rounds):
        try:
            runs[system].append(measure(system))
            reasons = problems(system, runs[system][-1])
        except NodeFailure as failure:
            reasons = [str(failure)]
        failures += [f"{system}, round {number + 1}: {reason}" for reason in reasons]
    return {system: finished for system, finished in runs.items() if finished}, failures
