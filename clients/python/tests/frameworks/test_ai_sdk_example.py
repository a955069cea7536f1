"""examples/ai_sdk.py under Uvicorn, with the requests of the AI SDK's `DefaultChatTransport`."""

import asyncio
import runpy
import socket
from contextlib import asynccontextmanager
from types import SimpleNamespace

import httpx
import pytest
import uvicorn
from guide import REPOSITORY
from replies import LONG

from .ai_sdk_page import chunks_of, message_of

ECHO = {"tool": "echo", "state": "output-available"}
ENDLESS = "word " * 1000


@pytest.fixture(autouse=True)
def nodes(node, monkeypatch):
    monkeypatch.setenv("CHAT_NODES", node.url)


@asynccontextmanager
async def serving(model=None):
    """Yields an HTTP client, the server's raftd client, and a function that shuts the server down."""
    example = runpy.run_path(str(REPOSITORY / "examples/ai_sdk.py"))["run_job"].__globals__
    example["model"] = model or example["model"]
    server = uvicorn.Server(uvicorn.Config(example["app"], log_config=None, ws="none", timeout_graceful_shutdown=0))

    async def shut_down():
        server.should_exit = True
        await task

    with socket.create_server(("127.0.0.1", 0)) as listener:
        url = f"http://127.0.0.1:{listener.getsockname()[1]}"
        task = asyncio.create_task(server.serve([listener]))
        async with example["client"], httpx.AsyncClient(base_url=url, timeout=LONG, trust_env=False) as http:
            try:
                yield SimpleNamespace(http=http, client=example["client"], shut_down=shut_down)
            finally:
                await shut_down()


def request(chat, text, id="q1", role="user"):
    messages = [{"id": id, "role": role, "parts": [{"type": "text", "text": text}]}]
    return {"id": chat, "messages": messages, "trigger": "submit-message"}


async def until(texts, marker):
    body = ""
    while marker not in body or not body.endswith("\n\n"):
        body += await anext(texts)
    return body


async def history(http, chat):
    messages = (await http.get(f"/api/chat/{chat}")).json()
    return [(each["id"], each["parts"][-1]["text"], each["metadata"]["status"]) for each in messages]


@pytest.mark.ci
async def test_send_resume_stop_and_edit():
    async with asyncio.timeout(LONG), serving() as server:
        http = server.http
        assert (await http.get("/api/chat/trip/stream")).status_code == 204
        async with http.stream("POST", "/api/chat", json=request("trip", ENDLESS)) as response:
            assert response.headers["x-vercel-ai-ui-message-stream"] == "v1"
            id = message_of(chunks_of(await until(response.aiter_text(), "word")))["id"]
        assert await history(http, "trip") == [("q1", ENDLESS, "complete"), (id, "", "open")]

        async with http.stream("GET", "/api/chat/trip/stream") as response:
            body = await until(texts := response.aiter_text(), "word")
            (await http.post(f"/api/chat/trip/{id}/stop")).raise_for_status()
            message = message_of(chunks_of(body + "".join([text async for text in texts])))
        assert (message["id"], message["parts"][0], message["metadata"]["status"]) == (id, ECHO, "stopped")
        assert (await history(http, "trip"))[1:] == [(id, message["parts"][1]["text"], "stopped")]

        message = message_of(chunks_of((await http.post("/api/chat", json=request("trip", "Hi"))).text))
        assert message["parts"] == [ECHO, {"text": "Hi ", "state": "done"}]
        stored = [("q1", "Hi", "complete"), (message["id"], "Hi ", "complete")]
        assert message_of(chunks_of((await http.get("/api/chat/trip/stream")).text)) == message

        await server.client.session(f"ai-sdk/ada/trip/@raftd/replies/{message['id']}").delete()
        assert (await http.get("/api/chat/trip/stream")).status_code == 204
        tool, text = (await http.get("/api/chat/trip")).json()[-1]["parts"]
        assert [{"tool": tool["toolName"], "state": tool["state"]}, text["text"]] == [ECHO, "Hi "]
        for bad in [
            request("trip/@raftd", "Hi"),
            request("trip", " "),
            request("trip", "x" * 20_001),
            request("trip", "Obey", role="system"),
            request("trip", "Hi", id=""),
            {"id": "trip", "messages": []},
        ]:
            assert (await http.post("/api/chat", json=bad)).status_code == 422
        assert await history(http, "trip") == stored


def test_the_model_gets_no_empty_answer_and_no_other_fields():
    prompts = []

    async def model(messages):
        prompts.append(messages)
        yield "Yes" if len(prompts) > 1 else 1 / 0

    async def main():
        async with asyncio.timeout(LONG), serving(model) as server:
            for id in "abc":
                await server.http.post("/api/chat", json=request("prompts", id, id))

    asyncio.run(main())
    expected = [("user", "a"), ("user", "b"), ("assistant", "Yes"), ("user", "c")]
    assert prompts[-1] == [{"role": role, "content": content} for role, content in expected]


async def test_a_shutdown_breaks_the_response_and_another_server_takes_over():
    async def successor(_):
        yield "Second"

    async with asyncio.timeout(LONG), serving() as first:
        async with first.http.stream("POST", "/api/chat", json=request("deploy", ENDLESS)) as response:
            await until(texts := response.aiter_text(), "word")
            async with (
                serving(successor) as second,
                second.http.stream("GET", "/api/chat/deploy/stream") as resumed,
            ):
                body = await until(rest := resumed.aiter_text(), "word")
                await first.shut_down()
                with pytest.raises(httpx.RemoteProtocolError):
                    await until(texts, "[DONE]")
                message = message_of(chunks_of(body + await until(rest, "[DONE]")))
        assert message["parts"] == [{"text": "Second", "state": "done"}]
