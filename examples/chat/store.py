"""Chats, replies and jobs in raftd. A worker keeps no state, so any worker can serve any request or job."""

import asyncio
import logging
import os
from contextlib import suppress
from typing import Any
from uuid import uuid4

import model
import raftd

client = raftd.AsyncClient(*os.environ["CHAT_NODES"].split(","))


def reply_log(chat: raftd.AsyncSession, reply_id: str) -> raftd.AsyncSession:
    return client.session(f"replies/{chat.name}/{reply_id}")


async def list_chats(user: str) -> list[dict[str, Any]]:
    logs = client.session_details(user, order="changed", state=True)
    return [{"id": log.name.removeprefix(user), **(log.state or {})} async for log in logs]


async def read(chat: raftd.AsyncSession) -> dict[str, Any]:
    if (log := await chat.read()) is None:
        return {"revision": 0, "messages": []}
    return {**log.state, "revision": log.revision, "messages": [entry.data for entry in log.entries]}


async def ask(chat: raftd.AsyncSession, text: str, revision: int) -> None:
    seen = await read(chat)
    if "reply" in seen or seen["revision"] != revision:
        raise raftd.Conflict("The chat has changed. Read it, then send your message again.")
    reply_id = uuid4().hex
    await reply_log(chat, reply_id).write(ttl=3600)
    await chat.write(
        append=[{"role": "user", "content": text}],
        set={"title": seen.get("title", text[:60]), "reply": reply_id},
        keys=[raftd.Put(f"jobs/{chat.name}", reply_id)],
        if_revision=revision,
    )


async def generate(chat: raftd.AsyncSession, reply_id: str) -> None:
    log = reply_log(chat, reply_id)
    async with log.writer(lease_ttl=6, wait=60, take_over=True, if_exists=True) as writer:
        if writer.next_index:
            await writer.truncate()  # the previous worker's tokens
        try:
            await writer.write_all(model.reply((await read(chat))["messages"]))
        except model.ModelError as error:
            await writer.flush()
            await log.stop(str(error), lease=writer.lease)


async def save(chat: raftd.AsyncSession, reply_id: str) -> None:
    message = {"role": "assistant", "content": ""}
    try:
        async for token in reply_log(chat, reply_id).follow():
            message["content"] += token.data
    except raftd.Stopped as stop:
        message["note"] = stop.reason or "Stopped"
    except raftd.NotFound:
        message["note"] = "Expired"
    while (seen := await read(chat)).get("reply") == reply_id:
        with suppress(raftd.SessionChanged):
            await chat.write(append=[message], unset="reply", if_revision=seen["revision"])


async def run_job(job: raftd.KeyValue) -> None:
    chat = client.session(job.key.removeprefix("jobs/"))
    try:
        with suppress(raftd.Conflict):  # another worker has the job, or has finished it
            async with client.lease(job.key, ttl=6):
                with suppress(raftd.LogClosed, raftd.Stopped, raftd.SessionChanged):  # finished, stopped or deleted
                    await generate(chat, job.value.decode())
                await save(chat, job.value.decode())
                await client.delete(job.key, expected_revision=job.revision)
    except Exception:
        logging.exception("A job failed, and will be retried")
        await asyncio.sleep(5)


async def run_jobs() -> None:
    tasks: dict[int, asyncio.Task[None]] = {}
    while True:
        tasks = {revision: task for revision, task in tasks.items() if not task.done()}
        with suppress(raftd.Unavailable):
            taken = {holder.lease async for holder in client.holders("jobs/chats/")}  # a lease outlasts its job
            async for job in client.list("jobs/chats/"):
                if job.revision not in tasks and job.key not in taken:
                    tasks[job.revision] = asyncio.create_task(run_job(job))
        await asyncio.sleep(0.2)


async def erase(user: str) -> None:
    await client.delete_prefix(f"jobs/{user}")
    await client.delete_sessions(user)
    await client.delete_sessions(f"replies/{user}")
    while await anext(client.holders(f"jobs/{user}"), None) or await anext(client.holders(f"replies/{user}"), None):
        await asyncio.sleep(0.2)  # a worker could still log tokens or the user's name
    await client.purge(timeout=120)
