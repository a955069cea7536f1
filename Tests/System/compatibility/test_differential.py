"""The same generated agents and client calls behave alike on the last release and on the current code.

RAFTD_SEEDS sets the number of random programs in each suite."""

import os
import subprocess
from collections import Counter
from functools import cache
from pathlib import Path
from random import Random

import pytest
from testbed.history import releases
from testbed.packages import require, require_debian
from testbed.programs import REPOSITORY, Programs

from .differential import calls, side
from .differential.applications import APPLICATIONS
from .differential.comparison import compare
from .differential.conversations import GENERATORS, STYLES, program
from .differential.corrections import ADDITIONS, CORRECTIONS
from .test_released_clients import prepare

pytestmark = pytest.mark.nightly(job="differential")

LAST_RELEASE = list(releases())[-1]
SIZES = {"blocking": 50, "asyncio": 50, "javascript": 50, "openai": 200, "langgraph": 200, "adk": 200, "claude": 20}
SIZES |= {"subclasses": 20, "pauses": 60}
REGRESSIONS = {
    "openai": [(7, "events", "answer of final"), (7, "watch", "@progress session_append")],
    "langgraph": [(7, "events", "direct answer"), (16, "events", "note text")],
    "adk": [(41, "events", "Final result of")],
}
"""What programs of 0.7 got from 0.8: the agent's seed, the aspect, and a text that it must not have."""
BROKEN_APPLICATIONS = {
    "subclasses": [(0, "events", "Done.")],
    "pauses": [
        (18, "events", "answer 1"),
        (7, "calls", "input 1"),
        (6, "events", "answer 3"),
        (2, "events", "answer 3"),
        (14, "events", "answer 3"),
    ],
}
"""What programs of 0.8 lost in 0.9: the seed, the aspect, and a text that it must have."""


@pytest.fixture(scope="module")
def checkout(tmp_path_factory):
    @cache
    def of(release):
        require("dev")
        folder = prepare(release, "own", tmp_path_factory.mktemp("release"))
        if (graphs := folder / "clients/python/tests/frameworks/generated_graphs.py").exists():
            # Distinguishes a message that a node stores as a dict from a model's text.
            graphs.write_text(graphs.read_text().replace('"content": text}', '"content": f"note {text}"}'))
        return folder

    return of


def binaries_of(release):
    folder = Path(subprocess.check_output([REPOSITORY / "scripts/build-release", release], text=True).strip())
    return Programs(folder / "raftd", folder / "raftctl")


def generate(suite, seed):
    if suite in APPLICATIONS:
        return program(suite, seed)
    if suite in GENERATORS:
        return program(suite, seed, Random(f"style {seed}").choice(list(STYLES)))
    return {"suite": suite, "seed": seed, "calls": calls.generate(seed)}


def check_that_programs_work(run, suite):
    """A program that misuses the API would fail alike on both sides, and compare nothing."""
    if suite in GENERATORS or suite in APPLICATIONS:
        assert {status for _, status in run(program(suite, 1))["results"]} == {"complete"}
        return
    results = [pair for seed in range(3) for each in run(generate(suite, seed))["results"] for pair in each.items()]
    succeeded = {method for method, result in results if not (isinstance(result, dict) and "error" in result)}
    assert succeeded == dict(results).keys()


@pytest.mark.parametrize("suite", SIZES)
def test_only_wrong_results_have_changed(suite, checkout, programs, seed, tmp_path, cleanup):
    if suite == "javascript":
        require_debian("nodejs")
    released = checkout(LAST_RELEASE)
    old = cleanup.enter_context(side.running(suite, released, binaries_of(LAST_RELEASE), released, tmp_path / "old"))
    new = cleanup.enter_context(side.running(suite, REPOSITORY, programs, released, tmp_path / "new"))
    check_that_programs_work(old, suite)

    corrections = CORRECTIONS.get(LAST_RELEASE, [])
    cases = [each.example for each in corrections if each.example["suite"] == suite]
    regressions = (REGRESSIONS | BROKEN_APPLICATIONS).get(suite, [])
    cases += [program(suite, agent) for agent in sorted({agent for agent, *_ in regressions})]
    cases += [generate(suite, seed + offset) for offset in range(int(os.environ.get("RAFTD_SEEDS", SIZES[suite])))]
    problems = []
    corrected = Counter()
    for case in cases:
        differences, wrong_results = compare(old, new, case, corrections, additions=ADDITIONS.get(LAST_RELEASE, []))
        corrected.update(wrong_results)
        problems += [f"seed {case['seed']}, {case.get('style', 'calls')}:\n{each}" for each in differences]
        expected = {each.wrong_result for each in corrections if each.example == case}
        problems += [f"listed, but not seen in its example: {each}" for each in expected - wrong_results]
    print(f"{len(cases)} programs", *(f"corrected in {count}: {each}" for each, count in corrected.items()), sep="\n")
    if problems:
        advice = "Fix each difference, or list the wrong result that it corrects in differential/corrections.py."
        pytest.fail("\n".join([*problems, advice]), pytrace=False)


@pytest.mark.parametrize("suite", REGRESSIONS)
def test_the_regressions_of_an_earlier_release_are_found(suite, checkout, tmp_path, cleanup):
    """Both clients use the server and the generators of 0.8, the first release that has generators."""
    old, new = (
        cleanup.enter_context(
            side.running(suite, checkout(release), binaries_of("0.8"), checkout("0.8"), tmp_path / name)
        )
        for name, release in [("old", "0.7"), ("new", "0.8")]
    )
    for agent, aspect, text in REGRESSIONS[suite]:
        differences, _ = compare(old, new, program(suite, agent), runs=2)
        (found,) = (each for each in differences if each.aspect == aspect)
        print(found)
        assert text in str(found.new) and text not in str(found.old)
        assert "failed" not in str(found.old)


@pytest.mark.parametrize("suite", BROKEN_APPLICATIONS)
def test_the_applications_that_a_release_broke_are_found(suite, checkout, tmp_path, cleanup):
    """Both clients use the server and the frameworks of 0.9."""
    old, new = (
        cleanup.enter_context(
            side.running(suite, checkout(release), binaries_of("0.9"), checkout("0.9"), tmp_path / name)
        )
        for name, release in [("old", "0.8"), ("new", "0.9")]
    )
    for seed, aspect, text in BROKEN_APPLICATIONS[suite]:
        differences, _ = compare(old, new, program(suite, seed), runs=2)
        (found,) = (each for each in differences if each.aspect == aspect)
        print(found)
        assert text in str(found.old) and text not in str(found.new)
