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
NIGHTLY = pytest.mark.nightly(job="jobs")
EPISODES = ["stall", "failure", "outage", "fatal", "deployment", "backlog"]

Edit = tuple[str, str, str]
"""A file, a regular expression, and its replacement."""
FAULTS: dict[str, tuple[int, str, Edit, Edit]] = {
    "an orphan is deleted": (
        1,
        "stall",
        ("_jobs/scheduler.py", r"outcomes\.after_death\(.*?\)", "outcomes.Complete()"),
        ("queue-scheduler.js", r"afterDeath\(.*?\)", '{ kind: "complete" }'),
    ),
    "a stale handler continues": (
        1,
        "stall",
        ("_async/worker.py", r"runner\.check_lease\(\)", "pass"),
        ("queue-runner.js", r"forwardAbort\(lease\.signal, loss\)", "() => {}"),
    ),
    "a requeued job keeps its lease": (
        1,
        "failure",
        ("_operations/jobs.py", '"End-Lease"', '"If-Lease"'),
        ("queue-store.js", '"End-Lease"', '"If-Lease"'),
    ),
    "there is no backoff": (
        2,
        "failure",
        ("_jobs/outcomes.py", r"settings\.backoff \*", "0 *"),
        ("queue-outcomes.js", r"= backoff \*", "= 0 *"),
    ),
    "the reply stays open": (
        2,
        "failure",
        ("_operations/jobs.py", r"if link := reply_of", "if link := None and reply_of"),
        ("queue-store.js", r"if \(!link\) return", "return"),
    ),
    "an outage counts": (
        2,
        "outage",
        ("_async/job_runner.py", r"isinstance\(lease\._reason, Unavailable\)", "False"),
        ("queue-runner.js", r"isOutage\(reason\)", "false"),
    ),
    "a shared death sets a job aside": (
        3,
        "fatal",
        (
            "_jobs/outcomes.py",
            r"if progress\.alone and progress\.failures \+ deaths >= settings\.attempts",
            "if deaths >= 2",
        ),
        (
            "queue-outcomes.js",
            r"!progress\.alone \|\| counts\.failures \+ counts\.deaths < attempts",
            "counts.deaths < 2",
        ),
    ),
    "a stop counts": (
        4,
        "deployment",
        ("_async/job_runner.py", r"if self\._is_handed_back or", "if False or"),
        ("queue-runner.js", r"this\.#isHandedBack \|\| \(aborted", "(aborted"),
    ),
    "a queued reply times out": (
        5,
        "backlog",
        ("_operations/reply_log.py", r" and not \(yield from _has_queued_job\(info\)\)", ""),
        ("reply-log.js", r" && !await this\.#hasQueuedJob\(info\)", ""),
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
