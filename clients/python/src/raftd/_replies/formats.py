"""The formats of a reply's server-sent events. An object encodes one response, and a method may return no text."""

import json
import re
from itertools import groupby
from typing import Any

from .._logs.following import FollowedEntry
from .layout import ReplyInfo, text_of
from .pieces import readable

KEEPALIVE = ": keepalive\n\n"
DONE = "data: [DONE]\n\n"
ENDED_EARLY = "The response ended before the reply did. Resume the stream."
GONE = "The reply was never started, was deleted or has expired. Reload the conversation."
NO_RESULT = "The reply ended before the tool returned."
TOOL_FAILED = "The tool failed, or its call was denied."
FORBIDDEN_KEYS = re.compile(r'"__proto__":|"constructor": \{.*"prototype":')
"""The AI SDK's JSON parser rejects these, which would fail every replay."""


class EventSourceFormat:
    opening = "retry: 500\n\n"

    def start(self) -> str:
        return ""

    def entries(self, entries: list[FollowedEntry]) -> str:
        """Adjacent pieces of text become one event."""
        events = []
        for is_text, group in groupby(entries, lambda each: isinstance(each.data, str)):
            run = list(group)
            if is_text:
                events.append(f"id: {run[-1].offset}\ndata: {json.dumps(text_of(run))}\n\n")
            else:
                activities = ((each.offset, readable(each.data)) for each in run)
                events += [f"id: {offset}\nevent: activity\ndata: {data}\n\n" for offset, data in activities if data]
        return "".join(events)

    def reset(self) -> str:
        return "id: -1\nevent: reset\ndata: null\n\n"

    def retrying(self, is_retrying: bool) -> str:
        return f"event: retrying\ndata: {json.dumps(is_retrying)}\n\n"

    def end(self, outcome: ReplyInfo) -> str:
        """Without the event `end`, the browser reconnects."""
        data = json.dumps({"status": outcome.status, "reason": outcome.reason})
        return "" if outcome.status == "open" else f"event: end\ndata: {data}\n\n"


class AISDKFormat:
    """The UI message stream of Vercel's AI SDK. The JavaScript client sends the same chunks.

    A reply has no step markers, since `reset-step` removes only the parts after the last one."""

    opening = KEEPALIVE

    def __init__(self, reply_id: str):
        self._reply_id = reply_id
        self._has_started = False
        self._count = 0
        """Makes the ids of parts unique."""
        self._text_id: str | None = None
        self._calls: dict[str, str] = {}
        """The latest `toolCallId` of each call id, which some providers repeat."""
        self._unfinished: dict[str, str] = {}
        """The type of the last activity of each `toolCallId` that has no result."""

    def start(self) -> str:
        """Empties the page's message of this id. Its status stays `open` wherever the response is cut."""
        self._has_started = True
        return _chunk("start", messageId=self._reply_id, messageMetadata={"status": "open"})

    def entries(self, entries: list[FollowedEntry]) -> str:
        pieces = (each.data for each in entries)
        return "".join(self._text(each) if isinstance(each, str) else self._activity(each) for each in pieces)

    def reset(self) -> str:
        self._text_id = None
        self._calls.clear()
        self._unfinished.clear()
        return _chunk("reset-step")

    def retrying(self, is_retrying: bool) -> str:
        return _chunk("message-metadata", messageMetadata={"retrying": is_retrying})

    def end(self, outcome: ReplyInfo) -> str:
        """The SDK ignores `abort` and reads nothing after `error`, so the status precedes them as metadata."""
        status, reason = outcome.status, outcome.reason
        if status == "open" or not self._has_started:
            return _chunk("error", errorText=ENDED_EARLY if status == "open" else GONE) + DONE
        chunks = self._end_text()
        for id, last in self._unfinished.items():
            if last == "tool_call" and status != "complete":
                chunks += _chunk("tool-output-error", toolCallId=id, errorText=NO_RESULT, dynamic=True)
        chunks += _chunk("message-metadata", messageMetadata={"status": status, "reason": reason})
        if status == "complete":
            return chunks + _chunk("finish", finishReason="tool-calls" if self._unfinished else "stop") + DONE
        if status in ("stopped", "superseded"):
            return chunks + _chunk("abort", reason=reason or status) + DONE
        return chunks + _chunk("error", errorText=GONE if status == "gone" else reason or status) + DONE

    def _text(self, text: str) -> str:
        chunks = ""
        if text and self._text_id is None:
            self._text_id = self._unique("text")
            chunks = _chunk("text-start", id=self._text_id)
        return text and chunks + _chunk("text-delta", id=self._text_id, delta=text)

    def _end_text(self) -> str:
        id, self._text_id = self._text_id, None
        return _chunk("text-end", id=id) if id else ""

    def _activity(self, activity: Any) -> str:
        match activity:
            # ADK asks for an approval with a second call.
            case {"type": "tool_call", "confirms": str()}:
                return ""
            case {"type": "tool_call", "call_id": str(call_id), "name": str(name)}:
                return self._end_text() + self._call(call_id, name)
            case {"type": "approval", "call_id": str(id), "name": str(name)}:
                call_id = activity["confirms"] if isinstance(activity.get("confirms"), str) else id
                chunks = self._end_text() + ("" if call_id in self._calls else self._call(call_id, name))
                self._unfinished[self._calls[call_id]] = "approval"
                return chunks + _chunk("tool-approval-request", toolCallId=self._calls[call_id], approvalId=id)
            # The SDK rejects the result of a call that an earlier reply has made.
            case {"type": "tool_result", "call_id": str(call_id)} if call_id in self._calls:
                self._unfinished.pop(id := self._calls[call_id], None)
                chunks = self._end_text()
                if activity.get("is_error") is True:
                    return chunks + _chunk("tool-output-error", toolCallId=id, errorText=TOOL_FAILED, dynamic=True)
                return chunks + _chunk("tool-output-available", toolCallId=id, output=None, dynamic=True)
        if (data := readable(activity)) is None or FORBIDDEN_KEYS.search(data):
            return ""
        return f'{self._end_text()}data: {{"type": "data-activity", "data": {data}}}\n\n'

    def _call(self, call_id: str, name: str) -> str:
        """`providerExecuted` keeps the page from running the tool, and `dynamic` from expecting its arguments."""
        id = self._calls[call_id] = self._unique(call_id) if call_id in self._calls else call_id
        self._unfinished[id] = "tool_call"
        flags = {"providerExecuted": True, "dynamic": True}
        return _chunk("tool-input-available", toolCallId=id, toolName=name, input={}, **flags)

    def _unique(self, prefix: str) -> str:
        self._count += 1
        return f"{prefix}~{self._count}"


def _chunk(type: str, **members: object) -> str:
    return f"data: {json.dumps({'type': type, **members})}\n\n"
