"""Finds the aspects in which two releases differ on one program."""

import json
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from difflib import unified_diff
from itertools import product
from typing import Any

from .records import Record

Side = Callable[[dict[str, Any]], Record]
"""Runs a program on one release."""
MAX_RUNS = 8


@dataclass(frozen=True)
class Correction:
    wrong_result: str
    aspects: tuple[str, ...]
    apply: Callable[[list[Any], dict[str, Any]], list[Any]]
    """Turns the old release's observations of a program into those that the new one must have."""
    example: dict[str, Any]
    """A program that must have the wrong result."""
    explains: Callable[["Difference"], bool] = lambda _: False
    """Accepts a side effect in another aspect, but only of a program that had the wrong result."""


@dataclass(frozen=True)
class Addition:
    """Internal records or events that a fix needs, and that the old release lacks."""

    reason: str
    suites: tuple[str, ...]
    pattern: str
    """Matches the name of a stored log, or the name and kind of a watch's event."""

    def matches(self, aspect: str, row: Any, program: dict[str, Any]) -> bool:
        if aspect not in ("stored", "watch") or program["suite"] not in self.suites:
            return False
        return re.fullmatch(self.pattern, row[0] if aspect == "watch" else row.get("name", "")) is not None


@dataclass(frozen=True)
class Difference:
    aspect: str
    old: list[Any]
    new: list[Any]

    def __str__(self) -> str:
        old, new = (json.dumps(each, indent=1, ensure_ascii=False).splitlines() for each in (self.old, self.new))
        return "\n".join(unified_diff(old, new, f"old {self.aspect}", f"new {self.aspect}", lineterm=""))


def compare(
    old: Side,
    new: Side,
    program: dict[str, Any],
    corrections: Sequence[Correction] = (),
    runs: int = MAX_RUNS,
    additions: Sequence[Addition] = (),
) -> tuple[list[Difference], set[str]]:
    """Returns the differences that remain after the corrections, and the wrong results that the old release had.

    Parallel tools and branches finish in any order. So an aspect differs only if no run of the new release equals any
    run of the old one."""
    olds: list[Record] = []
    news: list[Record] = []
    wrong_results = set()
    for _ in range(runs):
        olds.append(expected := old(program))
        news.append(actual := new(program))
        for addition, aspect in product(additions, expected):
            actual[aspect] = [
                row for row in actual[aspect] if not addition.matches(aspect, row, program) or row in expected[aspect]
            ]
        for correction in corrections:
            for aspect in expected.keys() & correction.aspects:
                if (corrected := correction.apply(expected[aspect], program)) != expected[aspect]:
                    wrong_results.add(correction.wrong_result)
                    expected[aspect] = corrected
        differences = [
            Difference(aspect, expected[aspect], news[-1][aspect])
            for aspect in expected
            if all(json.dumps(one[aspect]) != json.dumps(other[aspect]) for one, other in product(olds, news))
        ]
        applied = [each for each in corrections if each.wrong_result in wrong_results]
        differences = [found for found in differences if not any(each.explains(found) for each in applied)]
        if not differences:
            break
    return differences, wrong_results
