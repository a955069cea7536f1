"""Compares what a fleet has stored with what its workers were told, and with the ends of their leases."""

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from math import inf
from typing import Any, NamedTuple

from raftd import Client

from .journal import Journal

HELD = "held/"
"""The key with this prefix and a turn's name is deleted when the turn's lease ends."""
LAST_KEY = HELD + "end"
STEPS = ["user", "function_call", "function_call_output", "assistant"]


@dataclass(frozen=True)
class Plan:
    urls: list[str]
    journal: Journal
    seed: int
    end: float
    """By the monotonic clock. No turn begins later."""
    takes_lease: bool = True
    is_fenced: bool = True


class Item(NamedTuple):
    """A stored item of a conversation."""

    turn: str
    step: str
    questions: int | None = None
    """Of a reply: how many the model was shown."""


@dataclass
class Findings:
    """The turns with each defect."""

    lost: set[str] = field(default_factory=set)
    """Its run succeeded, but one of its items is not stored."""
    duplicated: set[str] = field(default_factory=set)
    interleaved: set[str] = field(default_factory=set)
    """Its items are not adjacent and in order, or the model was not shown the turns that are stored before it."""
    late_writes: set[tuple[str, int]] = field(default_factory=set)
    """The turn and the revision of each write after the end of the turn's lease."""


def stored_logs(client: Client) -> dict[str, list[Item]]:
    return {name: [_item(entry.data) for entry in client.session(name).entries()] for name in client.sessions()}


def judge(logs: dict[str, list[Item]], journal: Journal) -> Findings:
    findings = Findings()
    for name, turn in journal.records("acknowledged"):
        if {item.step for item in logs.get(name, []) if item.turn == turn} != set(STEPS):
            findings.lost.add(turn)
    copies = Counter((item.turn, item.step) for items in logs.values() for item in items)
    findings.duplicated = {turn for (turn, _), count in copies.items() if count > 1}
    findings.interleaved = {turn for items in logs.values() for turn in _interleaved(items)} - findings.duplicated
    revisions = {(name, index): revision for name, index, revision in journal.records("appended")}
    ends = {turn: revision for turn, revision in journal.records("lease ended")}
    for name, items in logs.items():
        for index, item in enumerate(items):
            if revisions[name, index] >= ends.get(item.turn, inf):
                findings.late_writes.add((item.turn, revisions[name, index]))
    return findings


def _interleaved(items: Sequence[Item]) -> set[str]:
    """A turn that was cut short may lack its last items."""
    turns = set()
    indexes = defaultdict(list)
    questions = 0
    for index, item in enumerate(items):
        indexes[item.turn].append(index)
        questions += item.step == "user"
        if item.questions not in (None, questions):
            turns.add(item.turn)
    for turn, own in indexes.items():
        if own[-1] - own[0] >= len(own) or [items[index].step for index in own] != STEPS[: len(own)]:
            turns.add(turn)
    return turns


def _item(data: dict[str, Any]) -> Item:
    if "call_id" in data:
        return Item(data["call_id"], data["type"])
    if data["role"] == "user":
        return Item(data["content"], "user")
    turn, questions = data["content"][0]["text"].split()
    return Item(turn, "assistant", int(questions))
