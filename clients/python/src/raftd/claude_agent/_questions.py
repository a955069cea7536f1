"""The questions that `start` and `stream_reply` accept."""

from collections.abc import Mapping
from typing import Any

from claude_agent_sdk import TextBlock, UserMessage

from .._replies.pending import plain_question


def question(data: Any) -> dict[str, Any]:
    """Returns a message of the Messages API."""
    if isinstance(data, UserMessage):
        content: Any = data.content
        if isinstance(content, list):
            content = [{"type": "text", "text": it.text} if isinstance(it, TextBlock) else it for it in content]
        data = {"role": "user", "content": content}
    elif isinstance(data, Mapping) and data.get("type") == "user":
        data = data.get("message")
    message = plain_question(data)
    blocks = as_blocks(message["content"])
    if message["role"] != "user" or not blocks or not all(map(_is_input, blocks)):
        raise ValueError("a question must have the role `user`, and consist of non-blank text, images or documents")
    return {"role": "user", "content": message["content"]}


def as_blocks(content: str | list[Any] | None) -> list[Any]:
    return [{"type": "text", "text": content}] if isinstance(content, str) else content or []


def _is_input(block: Any) -> bool:
    match block:
        case {"type": "text", "text": str(text)}:
            return bool(text.strip())
        case {"type": "image" | "document", "source": {"type": str()}}:
            return True
    return False
