"""Conversations as the OpenAI Agents SDK stores them."""

import json
from random import Random
from typing import Any

Item = Any
"""One of the SDK's many typed dictionaries."""

_WORDS = ["".join(Random(number).choices("etaoinshrdlucmfw", k=2 + number % 8)) for number in range(4096)]


def turn(random: Random) -> list[Item]:
    """A question and its reply: about 1,000 bytes of JSON."""
    part = {"type": "output_text", "text": _text(random, 640), "annotations": [], "logprobs": []}
    reply = {"id": f"msg_{random.randbytes(16).hex()}", "type": "message", "role": "assistant", "status": "completed"}
    return [{"role": "user", "content": _text(random, 150)}, reply | {"content": [part]}]


def turns(random: Random, count: int) -> list[Item]:
    return [item for _ in range(count) for item in turn(random)]


def json_size(items: list[Item]) -> int:
    """Their bytes as compact JSON."""
    return sum(len(json.dumps(item, separators=(",", ":"))) for item in items)


def _text(random: Random, length: int) -> str:
    return " ".join(random.choices(_WORDS, k=length // 5))[:length]
