"""The tests of a release that must fail now, from Tests/System/released/VERSION/client-tests.toml.

Each table has `tests`, a list of `FILE::TEST`; a name without parameters stands for all of them. It applies to the
current clients, or with `own_clients = true` to those of the release.

    [[corrected]]    `wrong_result`: what the release returned or did, which the tests expect
    [[added]]        `addition`: the new field or accepted input, whose absence the tests assert
    [[private]]      `reason`: the private code that the tests inspect, and how it has changed
    [[framework]]    `change`: what a later release of an agent framework does differently
"""

import tomllib
from dataclasses import dataclass
from pathlib import Path

from testbed.history import RELEASED

from .suites import Outcomes

EXPLANATIONS = {"corrected": "wrong_result", "added": "addition", "private": "reason", "framework": "change"}


@dataclass(frozen=True)
class Expectation:
    test: str
    explanation: str

    @property
    def file(self) -> str:
        return self.test.partition("::")[0]

    def covers(self, test: str) -> bool:
        return test == self.test or test.startswith(f"{self.test}[")


def path_of(release: str) -> Path:
    return RELEASED / release / "client-tests.toml"


def load(release: str, *, own_clients: bool) -> list[Expectation]:
    path = path_of(release)
    document = tomllib.loads(path.read_text()) if path.exists() else {}
    try:
        return [
            Expectation(test, table[EXPLANATIONS[kind]])
            for kind, tables in document.items()
            for table in tables
            for test in table["tests"]
            if table.get("own_clients", False) == own_clients
        ]
    except KeyError as error:
        raise ValueError(f"{path}: {error} is missing or unknown; {__file__} describes the format") from None


def unexpected_failures(outcomes: Outcomes, expectations: list[Expectation]) -> list[str]:
    failed = [test for test, outcome in outcomes.items() if outcome == "failed"]
    return [test for test in failed if not any(each.covers(test) for each in expectations)]


def unmet(outcomes: Outcomes, expectations: list[Expectation]) -> list[str]:
    """Describes each listed test that does not exist or does not fail."""
    problems = []
    for each in expectations:
        covered = {test: outcome for test, outcome in outcomes.items() if each.covers(test)}
        if not covered:
            problems.append(f"{each.test} is listed, but there is no such test")
        problems += [
            f"{test} is listed as failing ({each.explanation}), but has {outcome}"
            for test, outcome in covered.items()
            if outcome != "failed"
        ]
    return problems
