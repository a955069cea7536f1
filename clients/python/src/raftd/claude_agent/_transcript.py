"""The CLI's transcript, whose format is private. Each block of a model's message is an entry of its own."""

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from datetime import UTC, datetime
from typing import Any
from uuid import NAMESPACE_URL, uuid4, uuid5

from .._adapters.conversations.output import Item
from .._replies.layout import tool_call, tool_result
from .._replies.pending import Pending
from ._questions import as_blocks

Entry = dict[str, Any]
Block = dict[str, Any]

OWN = "writtenByRaftd"
"""Marks the entries that the CLI did not write."""
SYNTHETIC = "<synthetic>"
"""The `model` of errors and placeholders."""
DEFERRAL = "hook_deferred_tool"
MAX_TURNS = "max_turns_reached"
ABORTED = ("user-rejected", "interrupted", "cancelled")
CONTINUE_TURN = {"CLAUDE_CODE_RESUME_INTERRUPTED_TURN": "1"}
INTERRUPTION = "[Request interrupted by user"


def blocks(entries: Sequence[Entry], kind: str) -> list[Block]:
    return [each for entry in entries for each in as_blocks(_message(entry).get("content")) if each.get("type") == kind]


def attachments(entries: Sequence[Entry], kind: str) -> list[Entry]:
    return [each for each in entries if each.get("attachment", {}).get("type") == kind]


def text_of(content: str | list[Any] | None) -> str:
    return "\n".join(each["text"] for each in as_blocks(content) if each.get("type") == "text")


def is_question(entry: Entry) -> bool:
    is_injected = any(entry.get(name) for name in ("isMeta", "isCompactSummary", "origin")) or _is_interruption(entry)
    return entry.get("type") == "user" and not is_injected and not blocks([entry], "tool_result")


def outcomes(entries: list[Entry], transcript: list[Entry]) -> list[Entry]:
    """The results of calls, and what tools or their hooks have added to those. An entry whose parent is omitted gets
    another, or the history before it would be lost."""
    kept: list[Entry] = []
    for entry in entries:
        attachment = entry.get("attachment", {})
        is_attached = "toolUseID" in attachment and "ToolUse" in attachment.get("hookEvent", "PostToolUse")
        if is_attached or "sourceToolUseID" in entry or blocks([entry], "tool_result"):
            has_parent = entry.get("parentUuid") in ids_of(transcript + kept)
            kept.append(entry if has_parent else entry | {"parentUuid": last_uuid(kept or transcript)})
    return kept


def is_readable(entries: Sequence[Entry]) -> bool:
    """False if a message names its parent in an unknown field. A stand-in for the CLI may name none."""
    uuids = [each["uuid"] for each in entries if each.get("uuid")]
    unlinked = (each for each in entries if "message" in each and "parentUuid" not in each)
    return not any(value in uuids for each in unlinked for value in each.values() if value != each.get("uuid"))


def linked_entries(entries: Sequence[Any]) -> list[Entry]:
    """Those of the main conversation's branches. Titles, tags and the like have no place there."""
    linked = (each for each in entries if isinstance(each, dict) and "parentUuid" in each)
    return [each for each in linked if isinstance(each.get("uuid"), str) and not each.get("isSidechain")]


def parent_of(entry: Entry) -> str | None:
    """A compaction begins a new chain, which names its predecessor in another field."""
    return entry.get("parentUuid") or entry.get("logicalParentUuid")


def continued_id(entry: Entry) -> str | None:
    """Its parent, or the entry that it marks as the current one."""
    return parent_of(entry) or entry.get("leafUuid")


def starting_call(subagent: Sequence[Entry]) -> str | None:
    return next((each.get("toolUseId") for each in subagent if each.get("type") == "agent_metadata"), None)


def last_turn(entries: Sequence[Entry]) -> Sequence[Entry]:
    """The entries after the last question."""
    return entries[next((place + 1 for place in reversed(range(len(entries))) if is_question(entries[place])), 0) :]


def open_calls(entries: Sequence[Entry]) -> list[Block]:
    """The calls in the last turn's last message that have no result."""
    turn = last_turn(entries)
    said = list(filter(_is_from_model, turn))
    last = [each for each in said if _message(each).get("id") == _message(said[-1]).get("id")]
    answered = {each["tool_use_id"] for each in blocks(turn, "tool_result")}
    return [each for each in blocks(last, "tool_use") if each["id"] not in answered]


def deferrals(entries: Sequence[Entry]) -> dict[str, bool]:
    """By call id: true if a hook has deferred it, false if a job has resumed it since."""
    return {each["attachment"].get("toolUseID"): OWN not in each for each in attachments(entries, DEFERRAL)}


def deferred_calls(entries: Sequence[Entry]) -> list[Block]:
    return [each for each in open_calls(entries) if deferrals(entries).get(each["id"])]


def is_settled(call_id: str, entries: Sequence[Entry]) -> bool:
    """Whether the call has a result, or a later turn has begun."""
    calls = [each["id"] for each in blocks(entries, "tool_use")]
    return call_id in calls and call_id not in [each["id"] for each in open_calls(entries)]


def is_finished(turn: Sequence[Entry]) -> bool:
    """Whether the CLI has ended the turn, unless a call is open."""
    for entry in reversed(turn):
        if _is_from_model(entry):
            return _message(entry).get("stop_reason") in ("end_turn", "stop_sequence")
        is_stopped = entry.get("preventContinuation") or attachments([entry], "hook_stopped_continuation")
        if is_stopped or entry.get("toolEndsTurn") or _command_output(entry) is not None:
            return True
        if entry.get("type") == "user" and not blocks([entry], "tool_result"):
            break
    return False


def continuable_length(turn: Sequence[Entry]) -> int:
    """The CLI continues no turn that ends with an interruption, which release 0.7 stored, or with an API error."""
    length = len(turn)
    for place, entry in reversed(list(enumerate(turn))):
        was_aborted = length < len(turn) and entry.get("toolDenialKind") in ABORTED
        if was_aborted or _is_interruption(entry) or entry.get("isApiErrorMessage") or entry.get("isAbortedMidStream"):
            length = place
        elif "message" in entry:
            break
    return length


def lost_background_calls(turn: Sequence[Entry]) -> list[str]:
    """The ids of the calls that have launched a subagent whose end is not recorded."""
    running: dict[str, str] = {}
    for entry in turn:
        match entry:
            case {"toolUseResult": {"status": "async_launched", "agentId": str(agent)}}:
                running[agent] = blocks([entry], "tool_result")[0]["tool_use_id"]
            case {"origin": {"kind": "task-notification"}} | {"attachment": {"type": "queued_command"}}:
                for agent in re.findall("<task-id>(.*?)</task-id>", str(entry)):
                    running.pop(agent, None)
    return list(running.values())


def public_items(entries: Sequence[Entry], subagents: Mapping[str, Sequence[Entry]]) -> list[Item]:
    """What readers get. `subagents` has the transcripts to include, by the id of their call."""
    items: list[Item] = []
    previous: Entry = {}
    for entry in entries:
        for item in _items(entry, subagents):
            if isinstance(item, str) and items and isinstance(items[-1], str) and _splits_at_citation(previous, entry):
                items[-1] += item
            else:
                items.append(item)
            previous = entry
    return items


def structured_output(entries: Sequence[Entry]) -> list[str]:
    answers = [each["attachment"]["data"] for each in attachments(entries, "structured_output")]
    return [json.dumps(each, ensure_ascii=False, separators=(",", ":")) for each in answers[-1:]]


def _items(entry: Entry, subagents: Mapping[str, Sequence[Entry]]) -> Iterator[Item]:
    if entry.get("type") == "system" and (output := _command_output(entry)):
        yield output
    for block in [] if OWN in entry else as_blocks(_message(entry).get("content")):
        if block.get("type") == "text" and _is_from_model(entry):
            yield block["text"]
        elif block.get("type") == "tool_use":
            yield tool_call(block["name"], block["id"])
            others = {id: each for id, each in subagents.items() if id != block["id"]}
            yield from public_items(subagents.get(block["id"], []), others)
        elif block.get("type") == "tool_result":
            yield tool_result(block["tool_use_id"], bool(block.get("is_error")))


def _splits_at_citation(first: Entry, second: Entry) -> bool:
    """The API begins a new block for each cited passage, even within a sentence."""
    is_one_message = _message(first).get("id") == _message(second).get("id")
    return is_one_message and any(each.get("citations") for each in blocks([first, second], "text"))


def _command_output(entry: Entry) -> str | None:
    text = entry.get("content") if entry.get("subtype") == "local_command" else _message(entry).get("content")
    found = isinstance(text, str) and re.fullmatch(r"<local-command-\w+>(.*)</local-command-std\w+>", text, re.DOTALL)
    return found[1] if found else None


def _is_interruption(entry: Entry) -> bool:
    content = _message(entry).get("content")
    return entry.get("type") == "user" and isinstance(content, list) and text_of(content).startswith(INTERRUPTION)


def _is_from_model(entry: Entry) -> bool:
    said = _message(entry)
    is_placeholder = said.get("stop_reason") == "stop_sequence" and not said.get("usage", {}).get("output_tokens")
    is_synthetic = is_placeholder or said.get("model") == SYNTHETIC or entry.get("isApiErrorMessage")
    return entry.get("type") == "assistant" and not is_synthetic


def _message(entry: Entry) -> dict[str, Any]:
    return entry.get("message") or {}


# Writing


def uuid_of(pending: Pending) -> str:
    return str(uuid5(NAMESPACE_URL, ascii([pending.reply, pending.id])))


def message(pending: Pending) -> Entry:
    uuid = uuid_of(pending)
    if not pending.is_partial:
        return {"type": "user", "uuid": uuid, "message": pending.message}
    said = {
        "id": uuid,
        "type": "message",
        "role": "assistant",
        "model": SYNTHETIC,
        "content": as_blocks(pending.message["content"]),
        "stop_reason": "stop_sequence",
        "usage": {"input_tokens": 0, "output_tokens": 0},
    }
    outcome = {name: pending.message.get(name) for name in ("status", "reason")}
    return {"type": "assistant", "uuid": uuid, "message": said, **outcome}


def note(text: str) -> Entry:
    """For the model only."""
    return {"type": "user", "isMeta": True, "message": {"role": "user", "content": text}}


def hidden_prompt(text: str) -> Entry:
    return {"type": "user", "uuid": str(uuid4()), "isSynthetic": True, "message": {"role": "user", "content": text}}


def failure(call: Block, text: str, transcript: Sequence[Entry]) -> Entry:
    source = next(each.get("uuid") for each in reversed(transcript) if call in blocks([each], "tool_use"))
    result = {"type": "tool_result", "tool_use_id": call["id"], "content": text, "is_error": True}
    return {"type": "user", "sourceToolAssistantUUID": source, "message": {"role": "user", "content": [result]}}


def deferral(call: Block, permission_mode: str) -> Entry:
    """Makes the CLI begin with this call, including its hooks and permission checks."""
    tool = {"toolUseID": call["id"], "toolName": call["name"], "toolInput": call["input"]}
    hook = {"hookName": "raftd", "hookEvent": "PreToolUse", "permissionMode": permission_mode}
    return {"type": "attachment", "attachment": {"type": DEFERRAL, **tool, **hook}}


def root() -> Entry:
    """Lets the CLI resume a session without messages."""
    return {"type": "system", "subtype": "informational", "level": "info", "content": "", "isMeta": True}


def last_uuid(transcript: Sequence[Entry]) -> str | None:
    linked = (
        each for each in reversed(transcript) if each.get("type") in ("user", "assistant", "system", "attachment")
    )
    return next((each.get("uuid") for each in linked), None)


def chained(entries: Sequence[Entry], transcript: Sequence[Entry], session_id: str) -> Iterator[Entry]:
    now = datetime.now(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")
    common = {"isSidechain": False, "sessionId": session_id, "timestamp": now, OWN: True}
    parent = last_uuid(transcript)
    for each in entries:
        entry = {"parentUuid": parent, "uuid": str(uuid4()), **each, **common}
        parent = entry["uuid"]
        yield entry


def with_current_leaf(entries: list[Any]) -> list[Any]:
    """The CLI resumes the branch that its last marker names. The result of a deferred call begins another branch, and
    a process that was stopped there has stored no new marker."""
    for place, entry in reversed(list(enumerate(entries))):
        if entry.get("type") == "last-prompt" and "leafUuid" in entry:
            later = [each for each in entries[place:] if each.get("uuid")]
            known = {entry["leafUuid"], *(each["uuid"] for each in later)}
            has_branched = any(each.get("parentUuid") not in known for each in later)
            return [*entries, entry | {"leafUuid": last_uuid(entries)}] if has_branched else entries
    return entries


def ids_of(entries: list[Entry]) -> set[str]:
    """The uuids of the entries, and the ids of their calls."""
    return {each["uuid"] for each in entries if each.get("uuid")} | {each["id"] for each in blocks(entries, "tool_use")}
