"""The records in a user's log of memories. There are three kinds:

- An event has `session` (an id or None), `id` and `invocation`. If it has parts and was not deleted, it also has
  `content`, `author` and `timestamp`. Otherwise it only marks where a rewind to its invocation begins.
- An edit has `session`, and as `removed` the ascending positions of the session's events that are no longer remembered.
  It may have `rewound`, the marks of events that the session must not get again from a copy that precedes a rewind.
- A tombstone has `deleted`, the id of an event that must not be remembered again.

Only a deletion rewrites records, since that invalidates every client's cache of the log.

In a client, a record is compact: `content` is JSON text, and `text` has its words. Python's garbage collector ignores
such a flat dict, and would otherwise pause all threads for a long log.
"""

from collections.abc import Sequence
from operator import itemgetter
from typing import Any

from google.adk.events import Event

from .._base import json as _json

Record = dict[str, Any]
Change = tuple[int, list[Record]]
"""How many records to keep, and those that follow them."""
Mark = tuple[str, str]
"""The name `id` or `invocation`, and an event's value for it."""


def record_of(event: Event, session_id: str | None) -> Record:
    """That of a rewind has `rewind`, and is never stored."""
    record: Record = {"session": session_id, "id": event.id, "invocation": event.invocation_id}
    if event.actions.rewind_before_invocation_id:
        return record | {"rewind": event.actions.rewind_before_invocation_id}
    if not event.content or not event.content.parts:
        return record
    parts = [part for part in event.content.parts if not part.thought]
    # No query matches an event without text, so its tool calls and attachments are omitted.
    visible = event.content.model_copy(update={"parts": parts if any(part.text for part in parts) else []})
    content = visible.model_dump(mode="json", exclude_none=True)
    return compact(record | {"content": content, "author": event.author, "timestamp": event.timestamp})


def compact(stored: Record) -> Record:
    if "content" not in stored:
        return stored
    # Not a copy of `stored`, which the collector would go on tracking.
    record = {name: _json.dumps(value) if name == "content" else value for name, value in stored.items()}
    record["text"] = " ".join(part.get("text", "") for part in stored["content"]["parts"])
    return record


def expanded(record: Record) -> Record:
    """The inverse of `compact`."""
    stored = {name: value for name, value in record.items() if name != "text"}
    return stored | {"content": _json.loads(record["content"])} if "content" in record else stored


def memories(log: Sequence[Record]) -> list[Record]:
    """The remembered events that have content, newest first."""
    found = [event for events in _sessions(log).values() for event in events if "content" in event]
    return sorted(found, key=itemgetter("timestamp"), reverse=True)


def addition(log: Sequence[Record], session_id: str | None, added: list[Record], is_session: bool) -> Change:
    """Adds events after those of the session. With `is_session`, they replace those that have the same ids."""
    present = _sessions(log).get(session_id, [])
    deleted = {record["deleted"] for record in log if "deleted" in record}
    replaced = {event["id"] for event in added if is_session}
    events = [event for event in _distinct(present, deleted) if event["id"] not in replaced] + added
    active = _after_rewinds(events)
    known = {
        tuple(mark) for each in log if "rewound" in each and each["session"] == session_id for mark in each["rewound"]
    }
    rewound = known | _rewound(events, active)
    wanted = _distinct([event for event in active if rewound.isdisjoint(_marks(event))], deleted)
    kept = 0
    removed = []
    for position, event in enumerate(present):
        if kept < len(wanted) and event == wanted[kept]:
            kept += 1
        else:
            removed.append(position)
    edit = {"session": session_id, "removed": removed, "rewound": sorted(map(list, rewound - known))}
    return len(log), ([edit] if removed or edit["rewound"] else []) + wanted[kept:]


def deletion(log: Sequence[Record], memory_id: str | None) -> Change:
    """Erases the content of every event with this id. If one is still remembered, the id cannot be added again."""
    erased = {position for position, record in enumerate(log) if "content" in record and record["id"] == memory_id}
    start = min(erased, default=len(log))
    rest = [_without_content(each) if position in erased else each for position, each in enumerate(log[start:], start)]
    is_remembered = any(event["id"] == memory_id for event in memories(log))
    return start, rest + ([{"deleted": memory_id}] if is_remembered else [])


def _sessions(log: Sequence[Record]) -> dict[str | None, list[Record]]:
    sessions: dict[str | None, list[Record]] = {}
    for record in log:
        if "removed" in record:
            events = sessions.setdefault(record["session"], [])
            for position in reversed(record["removed"]):
                del events[position]
        elif "id" in record:
            sessions.setdefault(record["session"], []).append(record)
    return sessions


def _after_rewinds(events: list[Record]) -> list[Record]:
    """A rewind undoes everything from the first event of its invocation on, including other rewinds."""
    numbered = list(enumerate(events))[::-1]
    starts = {event["invocation"]: position for position, event in numbered}
    active = []
    end = len(events)
    for position, event in numbered:
        if position >= end:
            continue
        if "rewind" in event:
            end = starts.get(event["rewind"], end)
        else:
            active.append(event)
    return active[::-1]


def _rewound(events: list[Record], active: list[Record]) -> set[Mark]:
    """What the rewinds among the events have undone. It includes their targets, whose events may yet be added."""
    live = {mark for event in active for mark in _marks(event)}
    undone = {("invocation", event["rewind"]) for event in events if "rewind" in event}
    for event in events:
        if "rewind" not in event and ("id", event["id"]) not in live:
            undone.update(_marks(event))
    return undone - live


def _marks(event: Record) -> list[Mark]:
    return [(name, event[name]) for name in ("id", "invocation") if event[name]]


def _distinct(events: list[Record], deleted: set[str]) -> list[Record]:
    """Has content once for each id that is not deleted, and other events only if they begin an invocation."""
    result = []
    ids = set()
    invocations = {""}
    for event in events:
        if event["id"] in ids:
            continue
        if "content" in event and event["id"] not in deleted:
            ids.add(event["id"])
            result.append(event)
        elif event["invocation"] not in invocations:
            result.append(_without_content(event))
        invocations.add(event["invocation"])
    return result


def _without_content(event: Record) -> Record:
    return {name: event[name] for name in ("session", "id", "invocation")}
