"""The summary of a transcript, as JSON text in the state of its log.

The SDKs for Python and TypeScript fold different summaries. A writer sets its own and unsets the other, which is stale.
The SDK reads a transcript that has no summary instead."""

import json
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from claude_agent_sdk import SessionKey, SessionSummaryEntry, fold_session_summary

from .._adapters.conversations import Conversation
from .._base import json as _json
from .._logs.views import KnownIds
from .._logs.writes import Write

PYTHON = "summary"
TYPESCRIPT = "summary_ts"
TITLES = ("custom_title", "customTitle", "ai_title", "aiTitle", "first_prompt", "firstPrompt")
"""The members of a summary that can serve as a title, best first."""
MAX_BYTES = 64 * 1024
"""A larger summary is not stored, so it never makes a write fail."""


def stored(state: Mapping[str, Any] | None, name: str = PYTHON) -> dict[str, Any] | None:
    """None if it is absent, or if another program has put something else there."""
    try:
        data = _json.loads((state or {})[name])
    except (KeyError, TypeError, ValueError):
        return None
    return data if isinstance(data, dict) else None


def title(state: Mapping[str, Any]) -> str | None:
    data = stored(state) or stored(state, TYPESCRIPT) or {}
    return next((data[name] for name in TITLES if data.get(name) and isinstance(data[name], str)), None)


async def with_summary(log: Conversation, key: SessionKey, known: KnownIds, write: Write) -> Write:
    """The write, with its entries folded into the summary of the known ones."""
    if not write.append or key.get("subpath") is not None:
        return write
    entries = [message.data for message in write.append]
    data = stored(known.state)
    # If the log is newer than what is known, the write fails its condition.
    if data is None and known.next_index and (view := await log.load()):
        entries = [entry for entry in view.data() if isinstance(entry, dict)] + entries
    previous = SessionSummaryEntry(session_id=key["session_id"], mtime=0, data=data or {})
    text = _json.dumps(fold_session_summary(previous, key, entries)["data"])
    if len(json.dumps(text)) > MAX_BYTES:
        return replace(write, unset=[PYTHON, TYPESCRIPT])
    return replace(write, set={PYTHON: text}, unset=[TYPESCRIPT] if TYPESCRIPT in known.state else [])
