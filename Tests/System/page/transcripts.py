"""One exchange with a tool call, as each agent framework stores it."""

import json
import struct
import zlib

QUESTION = "What should I pack for Oslo tomorrow?"
ANSWER = "Tomorrow in Oslo:\n\n- 4 °C and rain\n- take a coat"
FORMATTED = """Yes, **it rains until the evening**:

| Time | Sky | Rain (mm) |
| --- | --- | ---: |
| Morning | showers | 2.5 |
| Afternoon | heavy rain | 11.0 |

To check again, call `get_weather`:

```python
for hour in get_weather("Oslo", days=1).hours:
    print(f"{hour.time:%H:%M}  {hour.rain:4.1f} mm")
```"""
ARGUMENTS = {"city": "Oslo", "days": 1}
RESULT = {"celsius": 4, "sky": "rain"}
PIXEL = "data:image/gif;base64,R0lGODlhAQABAAAAACwAAAAAAQABAAACAkQBADs="


def chart(level: int = 9) -> bytes:
    """A PNG bar chart, 320 pixels wide. At compression level 0 it has 113 KiB."""

    def chunk(body: bytes) -> bytes:
        return struct.pack(">I", len(body) - 4) + body + struct.pack(">I", zlib.crc32(body))

    white, blue, tops = b"\xff\xff\xff", b"\x1f\x6f\xeb", [90, 70, 35, 15, 30, 60, 85, 100]
    rows = [b"".join(white * 6 + (blue if y > top else white) * 28 + white * 6 for top in tops) for y in range(120)]
    pixels = zlib.compress(b"".join(b"\0" + row for row in rows), level)
    header = struct.pack(">IIBBBBB", 320, 120, 8, 2, 0, 0, 0)
    return b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR" + header) + chunk(b"IDAT" + pixels) + chunk(b"IEND")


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
