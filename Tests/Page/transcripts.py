"""One exchange with a tool call, as each agent framework stores it."""

import json

QUESTION = "What should I pack for Oslo tomorrow?"
ANSWER = "Tomorrow in Oslo:\n\n- 4 °C and rain\n- take a coat"
ARGUMENTS = {"city": "Oslo", "days": 1}
RESULT = {"celsius": 4, "sky": "rain"}
PIXEL = "data:image/gif;base64,R0lGODlhAQABAAAAACwAAAAAAQABAAACAkQBADs="


def said(text: str) -> dict[str, str]:
    return {"role": "user", "content": text}


def claude_entry(role: str, content: object) -> dict[str, object]:
    return {"type": role, "message": {"role": role, "content": content}}


def adk_event(author: str, role: str, part: dict[str, object], **delta: object) -> dict[str, object]:
    return {"author": author, "content": {"role": role, "parts": [part]}, "actions": {"state_delta": delta}}


CLAUDE = [
    claude_entry("user", QUESTION),
    claude_entry(
        "assistant",
        [
            {"type": "thinking", "thinking": "The forecast decides this."},
            {"type": "text", "text": "Let me check the forecast."},
            {"type": "tool_use", "id": "toolu_1", "name": "get_weather", "input": ARGUMENTS},
        ],
    ),
    claude_entry("user", [{"type": "tool_result", "tool_use_id": "toolu_1", "content": json.dumps(RESULT)}]),
    claude_entry("assistant", [{"type": "text", "text": ANSWER}]),
]
OPENAI = [
    said(QUESTION),
    {"type": "function_call", "call_id": "call_1", "name": "get_weather", "arguments": json.dumps(ARGUMENTS)},
    {"type": "function_call_output", "call_id": "call_1", "output": json.dumps(RESULT)},
    {"type": "message", "role": "assistant", "content": [{"type": "output_text", "text": ANSWER}]},
]
ADK = [
    adk_event("user", "user", {"text": QUESTION}),
    adk_event("planner", "model", {"function_call": {"name": "get_weather", "args": ARGUMENTS}}),
    adk_event("planner", "user", {"function_response": {"name": "get_weather", "response": RESULT}}),
    adk_event("planner", "model", {"text": ANSWER}, city="Oslo"),
]
