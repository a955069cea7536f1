"""The HTTP routes."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Annotated, Any
from urllib.parse import quote
from uuid import UUID

import raftd
import store
from fastapi import Body, Depends, FastAPI, Query, Request
from fastapi.responses import FileResponse, PlainTextResponse, StreamingResponse


@asynccontextmanager
async def lifespan(_: FastAPI) -> AsyncIterator[None]:
    worker = asyncio.create_task(store.queue.work(store.generate, lease_ttl=6))
    yield
    worker.cancel()
    await asyncio.wait([worker])  # it finishes its jobs, or hands them back


def user_prefix(user: Annotated[str, Query(min_length=1, max_length=32)]) -> str:
    return f"chats/{quote(user, safe='')}/"  # take the user from your login instead


def chat_log(user: Annotated[str, Depends(user_prefix)], chat_id: UUID) -> raftd.AsyncSession:
    return store.client.session(f"{user}{chat_id}")


User = Annotated[str, Depends(user_prefix)]
Chat = Annotated[raftd.AsyncSession, Depends(chat_log)]
app = FastAPI(lifespan=lifespan)


@app.exception_handler(raftd.RaftdError)
async def report(_: Request, error: raftd.RaftdError) -> PlainTextResponse:
    return PlainTextResponse(str(error), 409 if isinstance(error, raftd.Conflict) else 503)


@app.get("/")
async def page() -> FileResponse:
    return FileResponse(Path(__file__).with_name("index.html"))


@app.get("/chats/{chat_id}")
async def show(user: User, chat: Chat, search: str = Query("", max_length=200)) -> dict[str, Any]:
    return await store.read(chat) | {"chats": await store.list_chats(user, search)}


@app.post("/chats/{chat_id}")
async def ask(chat: Chat, text: str = Body(pattern=r"\S", max_length=20_000), revision: int = Body()) -> None:
    await store.ask(chat, text, revision)


@app.get("/chats/{chat_id}/replies/{reply_id}")
async def stream(chat: Chat, reply_id: str, request: Request) -> StreamingResponse:
    reply = chat.reply(reply_id)
    return StreamingResponse(reply.events(request.headers.get("last-event-id")), headers=reply.HEADERS)


@app.post("/chats/{chat_id}/replies/{reply_id}/stop")
async def stop(chat: Chat, reply_id: str) -> None:
    await chat.reply(reply_id).stop("Stopped")


@app.get("/user")
async def export(user: User) -> list[dict[str, Any]]:
    return [await store.read(store.client.session(name)) async for name in store.client.sessions(user)]


@app.delete("/user")
async def erase(user: User) -> None:
    await store.erase(user)


@app.put("/chats/{chat_id}/replies/{reply_id}/kill/{target}")
async def kill(chat: Chat, reply_id: str, target: str) -> None:
    await store.client.put(f"kill/{target}", chat.reply(reply_id).name)  # demo only: run.py acts on it
