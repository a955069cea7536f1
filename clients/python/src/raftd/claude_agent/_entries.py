"""The entries that the adapter adds to a transcript, in the CLI's format."""

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from uuid import NAMESPACE_URL, uuid4, uuid5

from .._pending import Pending
from ._questions import as_blocks
from ._transcript import DEFERRAL, OWN, SYNTHETIC, Block, Entry, blocks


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
