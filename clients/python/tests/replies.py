"""What the tests of writers, followers and replies share."""

import asyncio
import json
from collections.abc import Awaitable, Iterable
from typing import Any

import pytest
from raftd import AsyncReply, Follower, ReplyEnded, Session, SessionInfo
from raftd._http.sse import Parser

LONG = 120
"""Seconds that no test reaches."""


def stored(log: Session) -> list[Any]:
    return [entry.data for entry in log.entries()]


def info_of(log: Session) -> SessionInfo:
    info = log.info()
    assert info is not None
    return info


def abandon(log: Session, tokens: Iterable[str]) -> None:
    """A writer fails after these tokens."""
    with pytest.raises(ZeroDivisionError), log.writer(take_over=True, interval=3600, lease_ttl=LONG) as reply:
        for token in tokens:
            reply.write(token)
        raise ZeroDivisionError


def data_until(error: type[Exception], follower: Follower) -> list[Any]:
    received = []
    with pytest.raises(error):
        for entry in follower:
            received.append(entry.data)
    return received


def parsed(body: Iterable[str]) -> list[tuple[str, Any, str | None]]:
    """The type, data and id of each server-sent event that has data."""
    events = Parser().take("".join(body).encode())
    return [
        (each.get("event", "message"), json.loads(each["data"]), each.get("id")) for each in events if "data" in each
    ]


async def shown(reply: AsyncReply, duration: float = LONG) -> tuple[list[Any], dict[str, Any]]:
    """What a browser shows at the end, with adjacent text joined, and the data of `end`. It reconnects."""
    parts: list[Any] = []
    last_id = None
    async with asyncio.timeout(LONG):
        while True:
            for kind, data, id in parsed([each async for each in reply.events(last_id, duration=duration)]):
                last_id = id or last_id
                if kind == "end":
                    return parts, data
                if kind == "reset":
                    parts.clear()
                elif kind == "message" and parts and isinstance(parts[-1], str):
                    parts[-1] += data
                elif kind != "retrying":
                    parts.append(data)


async def until_text(reply: AsyncReply, text: str) -> None:
    async with asyncio.timeout(LONG):
        while text not in (await reply.read()).text:
            await asyncio.sleep(0.01)


async def crash(job: asyncio.Task[Any]) -> None:
    """To the cluster, a cancelled job is a dead one whose leases have expired."""
    job.cancel()
    await asyncio.wait([job])
    assert job.cancelled()


async def status_of(job: Awaitable[Any]) -> str:
    """That of the ReplyEnded which it must raise."""
    with pytest.raises(ReplyEnded) as ended:
        await asyncio.wait_for(job, LONG)
    return ended.value.status
