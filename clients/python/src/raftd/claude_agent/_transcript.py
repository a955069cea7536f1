"""Reads the CLI's transcript. Each block of a model's message is an entry of its own."""

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from .._conversations.output import Item
from .._replies import tool_call, tool_result
from ._questions import as_blocks

Entry = dict[str, Any]
Block = dict[str, Any]

OWN = "writtenByRaftd"
"""Marks the entries that the CLI did not write."""
SYNTHETIC = "<synthetic>"
"""The `model` of errors and placeholders."""
DEFERRAL = "hook_deferred_tool"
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


def is_outcome(entry: Entry) -> bool:
    """Whether it is a call's result, or what a tool or its hooks have added to that."""
    attachment = entry.get("attachment", {})
    is_attached = "toolUseID" in attachment and "ToolUse" in attachment.get("hookEvent", "PostToolUse")
    return is_attached or "sourceToolUseID" in entry or bool(blocks([entry], "tool_result"))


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


def deferred_calls(entries: Sequence[Entry]) -> list[Block]:
    """The open calls that a hook has deferred, and that no job has resumed since."""
    is_deferred = {each["attachment"]["toolUseID"]: OWN not in each for each in attachments(entries, DEFERRAL)}
    return [each for each in open_calls(entries) if is_deferred.get(each["id"])]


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
        was_aborted = length < len(turn) and entry.get("toolDenialKind") in (
            "user-rejected",
            "interrupted",
            "cancelled",
        )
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
    answers = [each["attachment"]["data"] for each in attachments(entries, "structured_output")]
    return items + [json.dumps(each, ensure_ascii=False, separators=(",", ":")) for each in answers[-1:]]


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
    is_synthetic = _message(entry).get("model") == SYNTHETIC or entry.get("isApiErrorMessage")
    return entry.get("type") == "assistant" and not is_synthetic


def _message(entry: Entry) -> dict[str, Any]:
    return entry.get("message") or {}
