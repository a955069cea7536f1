"""The model: scripted, or the OpenAI-compatible endpoint at CHAT_MODEL_URL."""

import asyncio
import json
import os
from collections.abc import AsyncIterator

import httpx

SCRIPT = """This is a scripted reply from worker {}. Each word is on the disks of at least two nodes before you see it.

Reload the page, and the reply continues. Kill the leader, and it pauses while the other nodes elect a new one. \
Kill this worker, and another one writes the reply again a few seconds later. Press Stop to keep the text so far."""


class ModelError(Exception):
    """The message is shown to the user."""


async def reply(messages: list[dict[str, str]]) -> AsyncIterator[str]:
    if not (url := os.getenv("CHAT_MODEL_URL")):
        for word in SCRIPT.format(os.getpid()).split(" "):
            yield word + " "
            await asyncio.sleep(0.12)
        return
    headers = {"Authorization": f"Bearer {key}"} if (key := os.getenv("CHAT_API_KEY")) else {}
    history = [{"role": each["role"], "content": each["content"]} for each in messages if each["content"]]
    try:
        async with httpx.AsyncClient(base_url=url, headers=headers, timeout=120) as http:
            name = os.getenv("CHAT_MODEL") or (await http.get("models")).raise_for_status().json()["data"][0]["id"]
            body = {"model": name, "messages": history, "stream": True}
            async with http.stream("POST", "chat/completions", json=body) as response:
                async for line in response.raise_for_status().aiter_lines():
                    if line in ("data: [DONE]", "data:[DONE]"):
                        return
                    chunk = json.loads(line.removeprefix("data:")) if line.startswith("data:") else {}
                    if chunk.get("error"):
                        raise RuntimeError(chunk["error"])
                    if chunk.get("choices") and (token := chunk["choices"][0].get("delta", {}).get("content")):
                        yield token.encode(errors="replace").decode()  # JSON allows lone surrogates
    except Exception as error:
        cause = f"HTTP {error.response.status_code}" if isinstance(error, httpx.HTTPStatusError) else ascii(error)
        raise ModelError(f"The model failed: {cause:.100}") from error
    raise ModelError("The model failed: its response ended early")
