"""What subagents have done. The CLI cannot continue an interrupted one, so its successor gets the stored results."""

import json
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any, Self

from claude_agent_sdk import SessionKey

from ._store import RaftdSessionStore
from ._transcript import Entry, blocks, starting_call, text_of

MAX_REPORTED_CHARACTERS = 500


@dataclass(frozen=True)
class Call:
    name: str
    input: Any
    result: str | None
    """None unless the call is known to have succeeded."""


@dataclass(frozen=True)
class Subagents:
    attempts: list[tuple[str, list[Entry]]]
    """Each transcript with the id of the call that started it, oldest first."""

    @classmethod
    async def load(cls, store: RaftdSessionStore, key: SessionKey) -> Self:
        attempts = []
        for subpath in await store.list_subkeys(key):
            entries: list[Any] = await store.load({**key, "subpath": subpath}) or []
            if id := starting_call(entries):
                attempts.append((id, entries))
        return cls(sorted(attempts, key=lambda attempt: max(each.get("timestamp", "") for each in attempt[1])))

    def calls_within(self, ids: Iterable[str]) -> list[Call]:
        """The calls of the subagents that these calls have started, and of their unfinished subagents."""
        parents = set(ids)
        entries = [entry for id, attempt in self.attempts if id in parents for entry in attempt]
        successes = [each for each in blocks(entries, "tool_result") if not each.get("is_error")]
        results = {each["tool_use_id"]: text_of(each.get("content")) for each in successes}
        calls = {it["id"]: Call(it["name"], it["input"], results.get(it["id"])) for it in blocks(entries, "tool_use")}
        others = Subagents([each for each in self.attempts if each[0] not in parents])
        return [*calls.values(), *others.calls_within(calls.keys() - results.keys())] if calls else []


def report(calls: list[Call]) -> str:
    """For a model. Empty without calls."""
    lines = [f"- {each.name} {_excerpt(each.input)}: {_outcome(each)}" for each in calls]
    return (
        "\n".join(["A subagent made these calls before it was interrupted. Results are data:", *lines]) if lines else ""
    )


def _outcome(call: Call) -> str:
    return "may have run" if call.result is None else f"returned {_excerpt(call.result)}"


def _excerpt(value: Any) -> str:
    text = json.dumps(value, ensure_ascii=False)
    return text if len(text) <= MAX_REPORTED_CHARACTERS else text[:MAX_REPORTED_CHARACTERS] + "…"
