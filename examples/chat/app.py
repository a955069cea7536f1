"""The HTTP routes."""

import asyncio
import json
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
    jobs = asyncio.create_task(store.run_jobs())
    yield
    jobs.cancel()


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
async def show(user: User, chat: Chat) -> dict[str, Any]:
    return await store.read(chat) | {"chats": await store.list_chats(user)}


@app.post("/chats/{chat_id}")
async def ask(chat: Chat, text: str = Body(pattern=r"\S", max_length=20_000), revision: int = Body()) -> None:
    await store.ask(chat, text, revision)


@app.get("/chats/{chat_id}/replies/{reply_id}")
async def stream(chat: Chat, reply_id: str, request: Request) -> StreamingResponse:
    async def events() -> AsyncIterator[str]:
        yield "retry: 500\n"
        try:
            async with store.reply_log(chat, reply_id).follow(request.headers.get("last-event-id"), wait=30) as tokens:
                async for token in tokens:
                    yield f"id: {token.offset}\ndata: {json.dumps(token.data)}\n\n"
        except raftd.LogReset:
            yield "id: -1\nevent: reset\ndata:\n\n"
        except raftd.RaftdError:
            pass  # the page reconnects until the reply is in the chat

    return StreamingResponse(events(), media_type="text/event-stream")


@app.post("/chats/{chat_id}/replies/{reply_id}/stop")
async def stop(chat: Chat, reply_id: str) -> None:
    await store.reply_log(chat, reply_id).stop()
    await store.save(chat, reply_id)


@app.get("/user")
async def export(user: User) -> list[dict[str, Any]]:
    return [await store.read(store.client.session(name)) async for name in store.client.sessions(user)]


@app.delete("/user")
async def erase(user: User) -> None:
    await store.erase(user)


@app.put("/chats/{chat_id}/replies/{reply_id}/kill/{target}")
async def kill(chat: Chat, reply_id: str, target: str) -> None:
    await store.client.put(f"kill/{target}", store.reply_log(chat, reply_id).name)  # demo only: run.py acts on it
