"""A mock of the Messages API on loopback, for the CLI that the Claude Agent SDK bundles."""

import asyncio
import json
import os
from contextlib import asynccontextmanager, suppress
from uuid import uuid4

import h11

OVERLOADED = {"type": "error", "error": {"type": "overloaded_error", "message": "Overloaded"}}
DISCONNECT = {"type": "disconnect"}
"""Either can take the place of a block, or of a token."""


def text(*tokens):
    return {"type": "text", "tokens": tokens}


def thinking(thought):
    return {"type": "thinking", "thinking": thought, "signature": "mock"}


def call(tool, /, **input):
    return {"type": "tool_use", "id": f"toolu_{uuid4().hex}", "name": tool, "input": input}


def blocks_of(*messages):
    contents = [each["content"] for each in messages]
    return [
        block for each in contents for block in ([{"type": "text", "text": each}] if isinstance(each, str) else each)
    ]


async def count_answers(request):
    return [text(f"I remember {sum(each['role'] == 'assistant' for each in request['messages'])} answers.")]


@asynccontextmanager
async def mock_api(model, after_token=None):
    """`model` gets a request and returns blocks. Yields the variables that point the CLI to the mock."""
    assert os.environ.get("ANTHROPIC_API_KEY") == "mock", "use the fixture claude_home"
    tasks = []

    def accept(reader, writer):
        tasks.append(asyncio.create_task(_serve(reader, writer, model, after_token)))
        tasks[-1].add_done_callback(lambda _: writer.close())

    server = await asyncio.start_server(accept, "127.0.0.1", 0)
    try:
        yield {"ANTHROPIC_BASE_URL": f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"}
    finally:
        server.close()
        for task in tasks:
            if not task.cancel():
                task.result()


async def _serve(reader, writer, model, after_token):
    def begin(status, kind="application/json", body=None):
        writer.write(f"HTTP/1.1 {status} Mock\r\nContent-Type: {kind}\r\nConnection: close\r\n\r\n".encode())
        writer.write(json.dumps(body).encode() if body else b"")

    with suppress(ConnectionError, h11.RemoteProtocolError):
        if "max_tokens" not in (request := await _request(reader)):
            return begin(404)
        _check_results(request["messages"])
        blocks = await model(request)
        if blocks == [OVERLOADED]:
            return begin(529, body=OVERLOADED)
        message = {"id": f"msg_{uuid4().hex}", "type": "message", "role": "assistant", "model": request["model"]}
        message |= {"content": [], "stop_reason": None, "usage": {"input_tokens": 1, "output_tokens": 1}}
        end = {"stop_reason": "tool_use" if any(each["type"] == "tool_use" for each in blocks) else "end_turn"}
        if not request.get("stream"):
            whole = [{"type": "text", "text": "".join(each["tokens"])} if "tokens" in each else each for each in blocks]
            return begin(200, body=message | end | {"content": whole})
        begin(200, "text/event-stream")
        for event in _events(message, blocks, end):
            if event == DISCONNECT:
                return
            writer.write(f"event: {event['type']}\ndata: {json.dumps(event)}\n\n".encode())
            await writer.drain()
            if event == OVERLOADED:
                return
            if after_token and (token := event.get("delta", {}).get("text")):
                await after_token(token)


async def _request(reader):
    connection, body = h11.Connection(h11.SERVER), b""
    while not isinstance(event := connection.next_event(), h11.EndOfMessage | h11.ConnectionClosed):
        if event is h11.NEED_DATA:
            connection.receive_data(await reader.read(1 << 16))
        elif isinstance(event, h11.Data):
            body += event.data
    return json.loads(body or "{}")


def _check_results(messages):
    """The hosted API rejects a request unless exactly the calls of each message have results in the next."""
    calls = []
    for blocks in [*map(blocks_of, messages), []]:
        assert sorted(each["tool_use_id"] for each in blocks if each["type"] == "tool_result") == calls, messages
        calls = sorted(each["id"] for each in blocks if each["type"] == "tool_use")


def _events(message, blocks, end):
    yield {"type": "message_start", "message": message}
    for index, block in enumerate(blocks):
        match block["type"]:
            case "text":
                start = {"type": "text", "text": ""}
                deltas = [{"type": "text_delta", "text": it} if isinstance(it, str) else it for it in block["tokens"]]
            case "thinking":
                start = block | {"thinking": "", "signature": ""}
                deltas = [{"type": f"{name}_delta", name: block[name]} for name in ("thinking", "signature")]
            case "tool_use":
                start = block | {"input": {}}
                deltas = [{"type": "input_json_delta", "partial_json": json.dumps(block["input"])}]
            case _:
                yield block
                return
        yield {"type": "content_block_start", "index": index, "content_block": start}
        for delta in deltas:
            is_fault = delta in (OVERLOADED, DISCONNECT)
            yield delta if is_fault else {"type": "content_block_delta", "index": index, "delta": delta}
        yield {"type": "content_block_stop", "index": index}
    yield {"type": "message_delta", "delta": end, "usage": {"output_tokens": 1}}
    yield {"type": "message_stop"}
