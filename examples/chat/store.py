"""Chats, replies and jobs in raftd. A worker keeps no state, so any worker can serve any request or job."""

import os
from typing import Any
from uuid import uuid4

import model
import raftd

client = raftd.AsyncClient(*os.environ["CHAT_NODES"].split(","))
queue = client.queue("chat")


async def list_chats(user: str, text: str) -> list[dict[str, Any]]:
    if text:
        found = {each.session: each.excerpt async for each in client.search_sessions(text, user, match="words")}
        return [{"id": name.removeprefix(user), "title": excerpt} for name, excerpt in found.items()]
    logs = client.session_details(user, order="changed", state=True)
    return [{"id": log.name.removeprefix(user), **(log.state or {})} async for log in logs]


async def read(chat: raftd.AsyncSession) -> dict[str, Any]:
    log = await chat.read(empty_if_absent=True)
    return {**log.state, "revision": log.revision, "messages": [entry.data for entry in log.entries]}


async def ask(chat: raftd.AsyncSession, text: str, revision: int) -> None:
    await chat.reply(uuid4().hex).start(
        append=[{"role": "user", "content": text}],
        set={} if revision else {"title": text[:60]},
        job=queue.job({"chat": chat.name}),
        if_revision=revision,
        keep_partial=True,
    )


async def generate(job: raftd.Job) -> None:
    chat = client.session(job.data["chat"])
    async with chat.reply(str(job.reply_id), lease_ttl=6) as reply:
        await reply.write_all(model.reply((await read(chat))["messages"]))


async def erase(user: str) -> None:
    await client.delete_sessions(user)
    await queue.remove(user)
    await client.purge(timeout=120)
