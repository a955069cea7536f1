"""The model: scripted, or the OpenAI-compatible endpoint at CHAT_MODEL_URL."""

import asyncio
import json
import os
import re
from collections.abc import AsyncIterator

import httpx
from raftd import ReplyError

SCRIPT = """This is a scripted reply from worker {}. Each word is on the disks of at least two nodes before you see it.

Reload the page, and the reply continues. Kill the leader, and it pauses while the other nodes elect a new one. \
Kill this worker, and another one writes the reply again a few seconds later. Press Stop to keep the text so far."""


async def reply(messages: list[dict[str, str]]) -> AsyncIterator[str]:
    if not (url := os.getenv("CHAT_MODEL_URL")):
        for word in SCRIPT.format(os.getpid()).split(" "):
            yield word + " "
            await asyncio.sleep(0.12)
        return
    headers = {"Authorization": f"Bearer {key}"} if (key := os.getenv("CHAT_API_KEY")) else {}
    # Some endpoints reject an empty message, and others two questions in a row.
    history = [{"role": each["role"], "content": each["content"] or "(no reply)"} for each in messages]
    try:
        async with httpx.AsyncClient(base_url=url, headers=headers, timeout=120) as http:
            name = os.getenv("CHAT_MODEL") or (await http.get("models")).raise_for_status().json()["data"][0]["id"]
            response = await request(http, name, history)
            rest = b""
            async for data in response.raise_for_status().aiter_bytes():  # aiter_lines also splits at U+2028
                *lines, rest = (rest + data).split(b"\n")
                for event in (line.removeprefix(b"data:") for line in lines if line.startswith(b"data:")):
                    if event.strip() == b"[DONE]":
                        return
                    chunk = json.loads(event.decode(errors="replace"))
                    choice = (chunk.get("choices") or [{}])[0]
                    if token := (choice.get("delta") or {}).get("content"):
                        yield token.encode(errors="replace").decode()  # JSON allows lone surrogates
                    if chunk.get("error") or choice.get("finish_reason") in ("length", "content_filter"):
                        raise RuntimeError(chunk.get("error") or f"cut off by {choice['finish_reason']}")
    except Exception as error:
        status = error.response.status_code if isinstance(error, httpx.HTTPStatusError) else 0
        if status in (408, 429) or status >= 500 or isinstance(error, httpx.TransportError):
            raise  # the queue retries the job
        cause = f"HTTP {status}" if status else ascii(error)
        raise ReplyError(f"The model failed: {cause:.100}") from error
    raise ReplyError("The model failed: its response ended early")


async def request(http: httpx.AsyncClient, name: str, history: list[dict[str, str]]) -> httpx.Response:
    """Omits the older half of the turns until the rest fits the model's context."""
    body = {"model": name, "messages": history, "stream": True}
    response = await http.send(http.build_request("POST", "chat/completions", json=body), stream=True)
    if response.status_code not in (400, 413) or not re.search(rb"context|too (long|large)", await response.aread()):
        return response
    if len(history) < 3:
        raise ValueError("the message exceeds the model's context")
    return await request(http, name, history[(len(history) + 1) // 4 * 2 :])
