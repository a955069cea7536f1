"""The judge passes on the clients, and fails on copies of them with a planted fault."""

import re
import shutil
from pathlib import Path
from random import Random

import pytest
from testbed.cluster import Cluster
from testbed.programs import REPOSITORY

from .fleet import KINDS, Fleet, Violation
from .judge import Judge

pytestmark = pytest.mark.debian("nodejs")
NIGHTLY = pytest.mark.nightly(job="faults")
EPISODES = ["stall", "failure", "outage", "fatal", "deployment", "backlog", "time_limit", "cancellation"]

WORKER = "_jobs/worker_async.py"
Edit = tuple[str, str, str]
"""A file, a regular expression, and its replacement."""
FAULTS: dict[str, tuple[int, str, Edit, Edit]] = {
    "a lost job is deleted": (
        1,
        "outage",
        (WORKER, r"RELEASE if attempt\.lease\.lost", "DONE if attempt.lease.lost"),
        ("jobs/attempt.js", r"\n    return RELEASE;", 'return { result: "done" };'),
    ),
    "a stale handler continues": (
        1,
        "stall",
        (WORKER, r"attempt\.task\.cancel\(\)", "pass"),
        ("jobs/attempt.js", r"this\.#watch\(\)\.signal", "new AbortController().signal"),
    ),
    "there is no backoff": (
        2,
        "failure",
        ("_jobs/api_async.py", r"float\(backoff\)", "0"),
        ("jobs/worker.js", r"backoff, lease_ttl", "backoff: 0, lease_ttl"),
    ),
    "the reply stays open": (
        2,
        "failure",
        (WORKER, r'if "reply" in job:', "if False:"),
        ("jobs/worker.js", r"if \(job\.reply\)", "if (false)"),
    ),
    "an outage counts": (
        2,
        "outage",
        (WORKER, r"outcomes\.RELEASE if attempt\.lease\.lost", '{"result": "died"} if attempt.lease.lost'),
        ("jobs/attempt.js", r"\n    return RELEASE;", 'return { result: "died" };'),
    ),
    "a shared death sets a job aside": (
        3,
        "fatal",
        (WORKER, r'if "data" in attempt\.job', 'if attempt.job["deaths"] < 2'),
        ("jobs/attempt.js", "let overdue;", 'if (this.claimed.deaths > 1) return { result: "fatal" }; let overdue;'),
    ),
    "a stop counts": (
        4,
        "deployment",
        ("_jobs/outcomes.py", r'"done", "release"', '"done", "died"'),
        ("jobs/attempt.js", r'RELEASE = \{ result: "release"', 'RELEASE = { result: "died"'),
    ),
    "a queued reply times out": (
        5,
        "backlog",
        ("_replies/operations.py", r" and not \(yield from has_queued_job\(info\)\)", ""),
        ("replies/log.js", r" && !await this\.hasQueuedJob\(info\)", ""),
    ),
    "a time limit counts nothing": (
        6,
        "time_limit",
        (WORKER, r"str\(error\), self\._failed\(attempt, error\)", "str(error), outcomes.RELEASE"),
        ("jobs/attempt.js", r"overdue \?\? outcome", "outcome"),
    ),
}


def run(fleet: Fleet, episode: str, argument: str | int) -> None:
    with fleet:
        judge = Judge(fleet)
        getattr(judge, episode)(argument)
        judge.audit()


@pytest.mark.parametrize("kind", [None, *(pytest.param(kind, marks=NIGHTLY) for kind in KINDS)])
@pytest.mark.parametrize("episode", EPISODES)
def test_an_episode(cluster: Cluster, tmp_path: Path, seed: int, episode: str, kind: str | None) -> None:
    random = Random(f"{seed} {episode}")
    kind = kind or random.choice(KINDS)
    print("The worker under test:", kind)
    run(Fleet(cluster, tmp_path, random), episode, kind)


@pytest.mark.parametrize("rounds", [1, pytest.param(10, marks=NIGHTLY)])
def test_a_storm(cluster: Cluster, tmp_path: Path, random: Random, rounds: int) -> None:
    run(fleet := Fleet(cluster, tmp_path, random), "storm", rounds)
    lost = sum(len(proxy.injected) for proxy in fleet.proxies)
    print(f"{len(fleet.events('start'))} runs, {lost} lost responses")
    assert lost


@NIGHTLY
@pytest.mark.parametrize("kind", ["asyncio", "javascript"])
@pytest.mark.parametrize("fault", FAULTS)
def test_a_planted_fault_is_caught(cluster: Cluster, tmp_path: Path, random: Random, fault: str, kind: str) -> None:
    rule, episode, *edits = FAULTS[fault]
    clients = tmp_path / "clients"
    for source, (file, pattern, replacement) in zip(["python/src/raftd", "javascript/src"], edits, strict=True):
        path = shutil.copytree(REPOSITORY / "clients" / source, clients / source) / file
        text, count = re.subn(pattern, replacement, path.read_text())
        assert count == 1, f"{pattern} must match {file} once"
        path.write_text(text)
    shutil.copy(REPOSITORY / "clients/javascript/package.json", clients / "javascript")
    fleet = Fleet(cluster, tmp_path, random, clients)
    fleet.patience = 60
    with pytest.raises(Violation, match=f"rule {rule}:") as caught:
        run(fleet, episode, kind)
    print(caught.value)
