"""A FastAPI server for `useChat` of Vercel's AI SDK. Run any number of them: each can serve any request or job.

CHAT_NODES=http://127.0.0.1:8001 uvicorn --app-dir examples ai_sdk:app --timeout-graceful-shutdown 10
"""

import asyncio
import logging
import os
from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import aclosing, asynccontextmanager, suppress
from typing import Annotated, Any, Literal
from uuid import uuid4

import raftd
from fastapi import Body, FastAPI, HTTPException, Path, Request, Response
from fastapi.responses import PlainTextResponse, StreamingResponse
from pydantic import BaseModel, Field

JOBS = "ai-sdk/jobs/"
ID = r"^[\w-]{1,64}$"
Id = Annotated[str, Path(pattern=ID)]
client = raftd.AsyncClient(*os.environ["CHAT_NODES"].split(","))


async def model(messages: list[dict[str, str]]) -> AsyncGenerator[Any, None]:
    """Replace it with your model. This one calls a tool, and repeats the question."""
    yield {"type": "tool_call", "name": "echo", "call_id": "call-1"}
    await asyncio.sleep(0.5)
    yield {"type": "tool_result", "call_id": "call-1"}
    for word in messages[-1]["content"].split():
        yield f"{word} "
        await asyncio.sleep(0.2)


def add_part(parts: list[dict[str, Any]], piece: Any) -> None:
    """Builds the parts that the page has shown, for the history."""
    calls = {part.get("toolCallId"): part for part in parts}
    match piece:
        case str() if parts and parts[-1]["type"] == "text":
            parts[-1]["text"] += piece
        case str():
            parts.append({"type": "text", "text": piece})
        case {"type": "tool_call", "call_id": id, "name": name}:
            call = {"toolCallId": id, "toolName": name, "input": {}, "providerExecuted": True}
            parts.append({"type": "dynamic-tool", "state": "input-available", **call})
        case {"type": "tool_result", "call_id": id, "is_error": True} if id in calls:
            calls[id].update(state="output-error", errorText="The tool failed.")
        case {"type": "tool_result", "call_id": id} if id in calls:
            calls[id].update(state="output-available", output=None)
        case _:
            parts.append({"type": "data-activity", "data": piece})


async def run_job(job: str) -> None:
    """One server writes the reply. The others wait here, and take over if it dies."""
    name, _, reply_id = job.removeprefix(JOBS).rpartition("/")
    chat = client.session(name)
    try:
        with suppress(raftd.ReplyEnded):
            async with chat.reply(reply_id) as reply:
                # Providers reject other fields, and the empty answer that an early stop leaves.
                stored = [entry.data async for entry in chat.entries() if entry.data["content"].strip()]
                messages = [{"role": each["role"], "content": each["content"]} for each in stored]
                parts: list[dict[str, Any]] = []
                async with aclosing(model(messages)) as pieces:
                    async for piece in pieces:
                        await reply.write(piece)
                        add_part(parts, piece)
                text = "\n\n".join(part["text"] for part in parts if part["type"] == "text")
                reply.message = {"role": "assistant", "content": text, "parts": parts}
        await client.delete(job)
    except Exception:
        logging.exception("The job %s failed", job)


async def run_jobs() -> None:
    tasks: dict[str, asyncio.Task[None]] = {}
    async with asyncio.TaskGroup() as group:
        while True:
            tasks = {job: task for job, task in tasks.items() if not task.done()}
            try:
                async for job in client.list(JOBS):
                    tasks[job.key] = tasks.get(job.key) or group.create_task(run_job(job.key))
            except raftd.RaftdError as error:
                logging.warning("Cannot read the jobs, and will retry: %s", error)
            await asyncio.sleep(0.2)


@asynccontextmanager
async def lifespan(_: FastAPI) -> AsyncIterator[None]:
    jobs = asyncio.create_task(run_jobs())
    yield
    jobs.cancel()
    await asyncio.wait([jobs])


app = FastAPI(lifespan=lifespan)


class Part(BaseModel):
    text: str = ""


class UIMessage(BaseModel):
    id: str = Field(min_length=1, max_length=64)
    role: Literal["system", "user", "assistant"]
    parts: list[Part]


def chat_log(chat_id: str) -> raftd.AsyncSession:
    return client.session(f"ai-sdk/ada/{chat_id}")  # take the user from your login instead


def stream(reply: raftd.AsyncReply) -> Response:
    return StreamingResponse(reply.events(format="ai-sdk"), headers=reply.AI_SDK_HEADERS)


def ui_message(id: str | None, data: dict[str, Any]) -> dict[str, Any]:
    metadata = {"status": data.get("status", "complete"), "reason": data.get("reason")}
    parts = data.get("parts") or [{"type": "text", "text": data["content"]}]
    return {"id": id, "role": data["role"], "parts": parts, "metadata": metadata}


@app.exception_handler(raftd.RaftdError)
async def report(_: Request, error: raftd.RaftdError) -> Response:
    return PlainTextResponse(type(error).__name__, 409 if isinstance(error, raftd.Conflict) else 503)


@app.post("/api/chat")
async def send(id: Annotated[str, Body(pattern=ID)], messages: Annotated[list[UIMessage], Body()]) -> Response:
    """Uses only the last message. If the history has its id, it is an edit or a regeneration."""
    text = "".join(part.text for message in messages[-1:] if message.role == "user" for part in message.parts)
    if not text.strip() or len(text) > 20_000:
        raise HTTPException(422, "The last message must be the user's, with 1 to 20,000 characters of text.")
    chat = chat_log(id)
    log = await chat.read(empty_if_absent=True)
    reply = chat.reply(uuid4().hex)
    await reply.start(
        truncate=next((entry.index for entry in log.entries if entry.id == messages[-1].id), None),
        append=[raftd.Message({"role": "user", "content": text}, messages[-1].id)],
        set={"last_reply": reply.id},
        keys=[raftd.Put(f"{JOBS}{chat.name}/{reply.id}", "")],
        if_revision=log.revision,
        keep_partial=True,
    )
    return stream(reply)


@app.get("/api/chat/{chat_id}/stream")
async def resume(chat_id: Id) -> Response:
    """Replays even a reply that has ended: after a 204, a page that has missed the end would keep half of it."""
    chat = chat_log(chat_id)
    id = (await chat.read(last=1, empty_if_absent=True)).state.get("last_reply")
    if id is None or (await chat.reply(id).read()).status == "gone":
        return Response(status_code=204)
    return stream(chat.reply(id))


@app.post("/api/chat/{chat_id}/{reply_id}/stop")
async def stop(chat_id: Id, reply_id: Id) -> None:
    await chat_log(chat_id).reply(reply_id).stop()


@app.get("/api/chat/{chat_id}")
async def history(chat_id: Id) -> list[dict[str, Any]]:
    """Ends with an empty message for an open reply, which `resume` fills."""
    log = await chat_log(chat_id).read(empty_if_absent=True)
    messages = [ui_message(entry.id, entry.data) for entry in log.entries]
    if id := log.state.get("reply"):
        messages.append(ui_message(id, {"role": "assistant", "content": "", "status": "open"}))
    return messages
