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
    reply = chat.reply(uuid4().hex)
    await reply.start(
        append=[{"role": "user", "content": text}],
        set={} if revision else {"title": text[:60]},
        keys=[raftd.Put(f"jobs/{chat.name}/{reply.id}", "")],
        if_revision=revision,
        keep_partial=True,
    )


async def generate(chat: raftd.AsyncSession, reply_id: str) -> None:
    with suppress(raftd.ReplyEnded, raftd.ReplyError):
        async with chat.reply(reply_id, lease_ttl=6) as reply:
            await reply.write_all(model.reply((await read(chat))["messages"]))


async def run_job(job: str) -> None:
    chat, _, reply_id = job.removeprefix("jobs/").rpartition("/")
    try:
        with suppress(raftd.LeaseHeld):
            async with client.lease(job, ttl=6):
                await generate(client.session(chat), reply_id)
                await client.delete(job)
    except Exception:
        logging.exception("A job failed, and will be retried")
        await asyncio.sleep(5)


async def run_jobs() -> None:
    tasks: dict[str, asyncio.Task[None]] = {}
    while True:
        tasks = {job: task for job, task in tasks.items() if not task.done()}
        try:
            taken = {holder.lease async for holder in client.holders("jobs/chats/")}  # a lease outlasts its job
            async for job in client.list("jobs/chats/"):
                if job.key not in tasks and job.key not in taken:
                    tasks[job.key] = asyncio.create_task(run_job(job.key))
        except raftd.RaftdError as error:
            logging.warning("Cannot read the jobs, and will retry: %s", error)
            await asyncio.sleep(1)
        await asyncio.sleep(0.2)


async def erase(user: str) -> None:
    await client.delete_prefix(f"jobs/{user}")
    await client.delete_sessions(user)
    while await anext(client.holders(f"jobs/{user}"), None):
        await asyncio.sleep(0.2)  # a running job could still write for this user
    await client.purge(timeout=120)
