"""The SDK's items as questions, and as what readers may see."""

import json
import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from pydantic import BaseModel
from pydantic_core import to_json

from .._adapters.conversations.output import Item
from .._replies.layout import tool_call, tool_result
from .._replies.pending import plain_question

ROLES = ("user", "system", "developer", "assistant")
FIELDS = {"role", "content", "type", "id", "status", "phase"}
INPUT_PARTS = {
    "input_text": ("text",),
    "input_image": ("image_url", "file_id"),
    "input_file": ("file_data", "file_url", "file_id"),
    "input_audio": ("input_audio",),
}
"""Each type of content, and the fields of which it needs one."""
OUTPUT_PARTS = {"output_text": ("text",), "refusal": ("refusal",)}
FAILURE = re.compile(
    r"An error occurred while running the tool\.|Tool '.*' (timed out after|not found)|Tool execution was not approved"
    r"|The call was (rejected\.|approved and then interrupted)"
)
"""The SDK marks a failed function only by its output. These are its default texts, and those of `decide`."""


def as_dict(item: Any) -> Any:
    return item.model_dump(exclude_unset=True) if isinstance(item, BaseModel) else item


def question(data: Any) -> dict[str, Any]:
    """Rejects what the model's API would reject in each later request."""
    message = plain_question(as_dict(data))
    if message["role"] not in ROLES or message.get("type", "message") != "message":
        raise ValueError(f"a question must be a message with one of the roles {', '.join(ROLES)}")
    if unknown := message.keys() - FIELDS:
        raise ValueError(f"the model would reject the question's fields {sorted(unknown)}. Remove them.")
    kinds = OUTPUT_PARTS if message["role"] == "assistant" else INPUT_PARTS
    for part in message["content"] if isinstance(message["content"], list) else []:
        fields = kinds.get(str(part.get("type")), ()) if isinstance(part, dict) else ()
        if not any(isinstance(part.get(each), dict if each == "input_audio" else str) for each in fields):
            raise ValueError(f"each part of the question needs its data, and one of the types {', '.join(kinds)}")
    return message


def is_encrypted(item: Any) -> bool:
    """Whether an EncryptedSession has stored it."""
    return isinstance(item, dict) and "__enc__" in item


def text_of(message: Mapping[str, Any]) -> str:
    content = message.get("content") or []
    parts = [{"text": content}] if isinstance(content, str) else content
    return "".join(part.get("text") or part.get("refusal") or "" for part in parts)


def identity(item: Any) -> str:
    """Equal for two forms of one question."""
    item = as_dict(item)
    content = item.get("content", item)
    parts = [{"type": "input_text", "text": content}] if isinstance(content, str) else content
    return json.dumps(parts, sort_keys=True, default=str)


def output_text(output: Any) -> str:
    return "" if output is None else output if isinstance(output, str) else to_json(output, fallback=str).decode()


def after_question(items: Sequence[Any]) -> Sequence[Any]:
    return items[max((place + 1 for place, item in enumerate(items) if item.get("role") == "user"), default=0) :]


def open_calls(items: Iterable[Any]) -> set[str]:
    """The ids of the calls and requests for approval that have no response among the items."""
    ids: set[str] = set()
    for item in map(as_dict, items):
        kind = str(item.get("type"))
        if kind == "mcp_approval_request" or (kind.endswith("_call") and item.get("call_id")):
            ids.add(item.get("call_id") or item["id"])
        else:
            ids.discard(item.get("call_id") or item.get("approval_request_id"))
    return ids


def orphans(items: Sequence[Any]) -> list[Any]:
    """The outputs of tools whose calls are not among the items."""
    linked = [each for each in items if isinstance(each, dict) and "call_id" in each]
    calls = {each["call_id"] for each in linked if each.get("type") == "function_call"}
    return [each for each in linked if each.get("type") == "function_call_output" and each["call_id"] not in calls]


def public(items: Iterable[Any]) -> list[Item]:
    found: list[Item] = []
    for item in map(as_dict, items):
        kind = str(item.get("type"))
        call_id = item.get("call_id") or item.get("id")
        if item.get("role") == "assistant":
            found.append(text_of(item))
        elif kind.endswith("_call"):
            found.append(tool_call(item.get("name") or kind.removesuffix("_call"), call_id))
        elif kind.endswith("_call_output"):
            is_error = item.get("status") == "failed" or FAILURE.match(str(item.get("output")))
            found.append(tool_result(call_id, bool(is_error)))
    return found
