"""The board and the outcomes, without a cluster."""

import json
import subprocess
from random import Random
from typing import Any

import pytest
from raftd._jobs import outcomes
from raftd._jobs.board import MAX_WINDOW_KEYS, PAGE_KEYS, Board, Window
from raftd._jobs.layout import Layout, Progress
from raftd._jobs.outcomes import Requeue, SetAside, Settings
from raftd._keys import KeyValue
from testbed.programs import REPOSITORY

LAYOUT = Layout("q")
ASSIGNMENTS = """
const { Board } = await import(`${process.argv[1]}/queue-board.js`);
const { Layout } = await import(`${process.argv[1]}/queue-layout.js`);
const board = new Board(new Layout("q"));
board.ready.extend([], false);
board.delayed.extend([], false);
console.log(JSON.stringify(JSON.parse((await import("node:fs")).readFileSync(0)).map(([key, text], revision) => {
  board.apply({ key, text: text ?? undefined, revision });
  return board.assignments(5).map((pair) => pair.map((each) => each.key));
})));
"""


def test_a_window_is_the_front_of_its_prefix(random: Random) -> None:
    stored = {LAYOUT.waiting_key("x", due, False) for due in range(0, 9000, 3)}
    window = Window(LAYOUT.ready)
    for step in range(9000):
        if window.needs_page:
            rest = sorted(key for key in stored if key > str(window.end))
            window.extend([KeyValue(key, b"{}", 1) for key in rest[:PAGE_KEYS]], len(rest) > PAGE_KEYS)
        if stored and random.random() < (0.2 if step < 2000 else 0.8):
            stored.remove(key := next(iter(window)).key)
            window.apply(key, None, 1)
        else:
            stored.add(key := LAYOUT.waiting_key("x", random.randrange(4000), False))
            window.apply(key, b"{}", 1)
        if step % 100 == 0:
            known = [entry.key for entry in window]
            assert known == sorted(stored)[: len(known)] and len(known) <= MAX_WINDOW_KEYS
            assert window.end is not None or len(known) == len(stored)


def random_change(random: Random) -> tuple[str, str | None]:
    id, worker = random.choice(["a", "b", "c", "d", "\uff5e", "😀"]), random.choice("vwx")
    members: dict[str, Any] = {"deaths": random.choice([0, 0, 1, 2, "2"]), "worker": worker}
    key = random.choice(
        [
            LAYOUT.waiting_key(id, random.randrange(8), random.random() < 0.3),
            LAYOUT.running + random.choice("ayz"),
            LAYOUT.workers + worker,
            *[f"{LAYOUT.slots}{worker}/{random.randrange(4)}"] * 2,
        ]
    )
    members |= {"rank": random.randrange(3)} if random.random() < 0.3 else {}
    return key, json.dumps(members) if random.random() < (0.2 if "/ready/" in key else 0.7) else None


@pytest.mark.debian("nodejs")
@pytest.mark.ci
def test_both_languages_assign_the_same_jobs(random: Random) -> None:
    changes = [random_change(random) for _ in range(3000)]
    board = Board(LAYOUT)
    board.ready.extend([], False)
    board.delayed.extend([], False)
    expected = []
    for revision, (key, text) in enumerate(changes):
        board.apply(key, None if text is None else text.encode(), revision)
        expected.append([[slot.key, entry.key] for slot, entry in board.assignments(5)])
    command = ["node", "--input-type=module", "--eval", ASSIGNMENTS, str(REPOSITORY / "clients/javascript/src")]
    assert (
        any(expected) and json.loads(subprocess.check_output(command, input=json.dumps(changes).encode())) == expected
    )


@pytest.mark.parametrize("backoff", [0, 1e-3, 1e300, float("inf")])
def test_a_backoff_never_overflows(backoff: float) -> None:
    settings = Settings(1, 1100, 10, backoff, 0)
    *retries, last = [outcomes.after_handler(Progress(failures), KeyError(), settings) for failures in range(1100)]
    assert all(isinstance(each, Requeue) and 0 <= each.delay <= 3600 for each in retries)
    assert last == SetAside(1100, 0, "KeyError", "KeyError")


def test_only_a_death_in_isolation_sets_a_job_aside() -> None:
    settings = Settings(1, 1, 10, 1, 0)
    assert [outcomes.after_death(Progress(0, deaths), settings) for deaths in range(3)] == [
        Requeue(0, 1),
        Requeue(0, 2),
        Requeue(0, 2),
    ]
    assert isinstance(outcomes.after_death(Progress(0, 2, alone=True), settings), SetAside)
    assert isinstance(outcomes.after_handler(Progress(0, 9), KeyError(), Settings(1, 2, 10, 1, 0)), Requeue)
