"""What the chat client of Vercel's AI SDK makes of a response."""

import json

from pydantic_ai.ui.vercel_ai import response_types
from raftd._http.sse import Parser

MODELS = {model.model_fields["type"].default: model for model in response_types.BaseChunk.__subclasses__()}
MODELS["data-activity"] = response_types.DataChunk
TOOL_STATES = {
    "tool-approval-request": "approval-requested",
    "tool-output-available": "output-available",
    "tool-output-error": "output-error",
}


def chunks_of(body):
    """Validates each chunk by Pydantic AI's models, which lack only `reset-step`. `[DONE]` must follow the end."""
    data = [each["data"] for each in Parser().take(body.encode()) if "data" in each]
    chunks = [json.loads(each, parse_constant=_reject) for each in data if each != "[DONE]"]
    for chunk in chunks:
        if chunk != {"type": "reset-step"}:
            MODELS[chunk["type"]].model_validate(chunk, strict=True, by_name=False)
    ends = [place for place, chunk in enumerate(chunks) if chunk["type"] in ("finish", "abort", "error")]
    assert (ends, data[len(chunks) :]) in (([], []), ([len(chunks) - 1], ["[DONE]"]))
    return chunks


def message_of(chunks):
    """Raises KeyError where the SDK rejects a chunk."""
    message = {"id": None, "metadata": {}, "parts": []}
    texts, tools = {}, {}
    for chunk in chunks:
        message["metadata"] |= chunk.get("messageMetadata", {})
        match chunk["type"]:
            case "start":
                message["id"] = chunk["messageId"]
            case "reset-step":
                for each in (message["parts"], texts, tools):
                    each.clear()
            case "text-start":
                texts[chunk["id"]] = {"text": "", "state": "streaming"}
                message["parts"].append(texts[chunk["id"]])
            case "text-delta":
                texts[chunk["id"]]["text"] += chunk["delta"]
            case "text-end":
                texts.pop(chunk["id"])["state"] = "done"
            case "tool-input-available":
                assert chunk["providerExecuted"] and chunk["toolCallId"] not in tools
                tools[chunk["toolCallId"]] = {"tool": chunk["toolName"], "state": "input-available"}
                message["parts"].append(tools[chunk["toolCallId"]])
            case "data-activity":
                message["parts"].append({"data": chunk["data"]})
            case kind if kind in TOOL_STATES:
                # Version 5 finds a dynamic call only for a dynamic result.
                assert kind == "tool-approval-request" or chunk["dynamic"]
                tools[chunk["toolCallId"]]["state"] = TOOL_STATES[kind]
            case kind:
                assert kind in ("message-metadata", "finish", "abort", "error")
    return message


def _reject(constant):
    raise ValueError(f"{constant} is not JSON")
