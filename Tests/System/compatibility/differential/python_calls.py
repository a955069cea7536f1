"""Runs generated calls on a Python client, blocking or not."""

import dataclasses
import inspect
from collections.abc import AsyncIterable, Iterable
from contextlib import AsyncExitStack
from typing import Any

import raftd

from .calls import Step

END = "end of the feed"


def describe(error: BaseException) -> dict[str, Any]:
    """What a handler can select by. The wording is not an interface."""
    classes = [each.__name__ for each in type(error).__mro__[:-2] if not each.__name__.startswith("_")]
    return {"error": classes, "code": getattr(error, "code", None), "status": getattr(error, "status", None)}


async def resolved(value: Any) -> Any:
    return await value if inspect.isawaitable(value) else value


async def plain(value: Any) -> Any:
    """As JSON. Consumes an iterator."""
    value = await resolved(value)
    if value is None or isinstance(value, str | int | float | dict):
        return value
    if isinstance(value, bytes):
        return repr(value)
    if dataclasses.is_dataclass(value):
        names = [field.name for field in dataclasses.fields(value) if not field.name.startswith("_")]
        return {"class": type(value).__name__} | {name: await plain(getattr(value, name)) for name in names}
    if isinstance(value, AsyncIterable):
        return [await plain(each) async for each in value]
    if isinstance(value, Iterable):
        return [await plain(each) for each in value]
    return type(value).__name__


async def enter(stack: AsyncExitStack, manager: Any) -> Any:
    is_async = inspect.iscoroutinefunction(getattr(manager, "__aenter__", None))
    return await stack.enter_async_context(manager) if is_async else stack.enter_context(manager)


async def job(reply: Any, pieces: list[Any], ending: str) -> None:
    async with AsyncExitStack() as stack:
        await enter(stack, reply)
        for piece in pieces:
            await resolved(reply.write(piece))
        if ending == "raise":
            raise raftd.ReplyError("the model failed")


async def events(reply: Any) -> str | None:
    """A reader of an open reply would only wait."""
    return None if (await resolved(reply.read())).status == "open" else "".join(await plain(reply.events()))


async def stream(session: Any, pieces: list[Any], **options: Any) -> Any:
    async with AsyncExitStack() as stack:
        writer = await enter(stack, session.writer(**options))
        for piece in pieces:
            await resolved(writer.write(piece))
    return session.follow()


async def locked(client: Any, name: str, message: Any, **options: Any) -> Any:
    async with AsyncExitStack() as stack:
        lease = await enter(stack, client.lease(name, owner="worker", **options))
        holder = await plain(client.holder(name))
        await resolved(client.session(name).append_message(message, lease=lease))
    return [holder, await plain(client.holder(name))]


def swap(client: Any, key: str, value: str) -> Any:
    return client.transaction([raftd.Missing(key)], [raftd.Put(key, value)], [raftd.Get(key)])


COMPOUND: dict[str, Any] = {"job": job, "events": events, "stream": stream, "locked": locked, "swap": swap}


async def perform(client: Any, call: list[Step]) -> Any:
    target = client
    try:
        for method, given, options in call:
            receiver = target
            arguments = [
                each["bytes"].encode() if isinstance(each, dict) and "bytes" in each else each for each in given
            ]
            if method in COMPOUND:
                target = COMPOUND[method](receiver, *arguments, **options)
            else:
                target = getattr(receiver, method)(*arguments, **options)
        return await plain(target)
    except Exception as error:
        # Up to 0.9, a rejected start left an open reply, which would change the results of later calls.
        if method == "start" and (await resolved(receiver.read())).status == "open":
            await resolved(client.session(receiver.name).delete())
        return describe(error)


async def record(url: str, is_blocking: bool, calls: list[list[Step]]) -> dict[str, Any]:
    async with AsyncExitStack() as stack:
        client = await enter(stack, (raftd.Client if is_blocking else raftd.AsyncClient)(url, timeout=50))
        first = await resolved(client.put(END, ""))
        results = [{call[-1][0]: await perform(client, call)} for call in calls]
        await resolved(client.delete(END))
        feed = await enter(stack, client.feed(keys="", sessions="", heaps="", from_revision=first + 1))
        changes = []
        while (change := await plain(next(feed) if is_blocking else anext(feed))).get("key") != END:
            changes.append(change)
    return {"results": results, "feed": changes}
