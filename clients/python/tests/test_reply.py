"""A reply in a plain conversation: its start, its job and its end."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import aclosing
from typing import Any
from uuid import uuid4

import pytest
from raftd import (
    AsyncClient,
    AsyncFollower,
    AsyncReply,
    AsyncSession,
    Client,
    LeaseHeld,
    LeaseLost,
    Put,
    ReplyEnded,
    ReplyError,
    ReplyInfo,
    SessionChanged,
    Stopped,
)
from replies import LONG, crash, parsed, shown, status_of, stored, until_text
from secured import Closed
from testbed.node import Node

Test = Callable[[AsyncClient, AsyncSession], Awaitable[None]]
COMPLETE = {"status": "complete", "reason": None}


def in_a_chat(test: Test) -> Callable[[Node], None]:
    async def main(node: Node) -> None:
        async with AsyncClient(node.url) as client, asyncio.timeout(LONG):
            await test(client, client.session(f"{uuid4()}/chat"))

    def run(node: Node) -> None:
        asyncio.run(main(node))

    return run


async def ask(chat: AsyncSession, id: str, **options: Any) -> AsyncReply:
    # With this TTL, only the job's watch can notice a stop.
    reply = chat.reply(id, lease_ttl=10 * LONG)
    await reply.start(append=[{"content": f"{id}?"}], **options)
    return reply


async def answer(reply: AsyncReply, text: str, finish: asyncio.Event | None = None) -> None:
    async with reply:
        await reply.write(text)
        if finish:
            await finish.wait()


async def begin(reply: AsyncReply, text: str, finish: asyncio.Event | None = None) -> asyncio.Task[None]:
    job = asyncio.create_task(answer(reply, text, finish or asyncio.Event()))
    await until_text(reply, text)
    return job


async def texts(chat: AsyncSession) -> list[str]:
    return [entry.data["content"] async for entry in chat.entries()]


@pytest.mark.smoke
@in_a_chat
async def test_the_question_and_the_answer_are_stored_once(client: AsyncClient, chat: AsyncSession) -> None:
    await asyncio.gather(*(ask(chat, "r1", set={"title": "T"}, keys=[Put(chat.name, "r1")]) for _ in range(3)))
    current = await chat.current_reply()
    assert current and current.id == "r1" and await client.get(chat.name)
    outcomes = await asyncio.gather(*(answer(chat.reply("r1"), "Hi") for _ in range(3)), return_exceptions=True)
    assert sorted(getattr(each, "status", "") for each in outcomes) == ["", "complete", "complete"]
    reply = await ask(chat, "r1")
    assert not await reply.stop() and await reply.read() == ReplyInfo("complete", None, "Hi")
    contents = await chat.read()
    assert contents and contents.state == {"title": "T"} and await chat.current_reply() is None
    assert [(each.id, each.data) for each in contents.entries[1:]] == [("r1", {"role": "assistant", "content": "Hi"})]


@in_a_chat
async def test_a_stopped_answer_does_not_follow_the_edited_question(_: AsyncClient, chat: AsyncSession) -> None:
    finish = asyncio.Event()
    old = await ask(chat, "r1")
    first = await begin(old, "Vienna")
    lease = old.lease.claim
    assert await chat.reply("r1").stop("user")
    with pytest.raises(LeaseLost):
        await chat.write(append=["late"], lease=lease)
    second = await begin(await ask(chat, "r2", truncate=0), "Canberra", finish)
    assert await status_of(first) == "stopped" and await old.stop()
    current = await chat.current_reply()
    assert current and current.id == "r2"
    finish.set()
    await second
    assert await texts(chat) == ["r2?", "Canberra"]
    assert await shown(old) == (["Vienna"], {"status": "stopped", "reason": "user"})


@in_a_chat
async def test_a_newer_question_follows_the_partial_answer(_: AsyncClient, chat: AsyncSession) -> None:
    job = await begin(await ask(chat, "r1", keep_partial=True), "Half")
    seen = await chat.read(empty_if_absent=True)
    with pytest.raises(SessionChanged):
        await ask(chat, "outdated", if_revision=seen.revision - 1)
    assert (await chat.reply("r1").read()).status == "open"
    tabs = [ask(chat, id, if_revision=seen.revision) for id in ("r2", "r3")]
    outcomes = await asyncio.gather(*tabs, return_exceptions=True)
    (winner,) = [each.id for each in outcomes if not isinstance(each, SessionChanged | BaseException)]
    assert await status_of(job) == "superseded"
    partial = {"role": "assistant", "content": "Half", "status": "superseded", "reason": None}
    assert [each.data async for each in chat.entries()][1:] == [partial, {"content": f"{winner}?"}]


@in_a_chat
async def test_an_exception_ends_the_readers_with_a_reason(_: AsyncClient, chat: AsyncSession) -> None:
    for error, reason in [(ValueError("key sk-1"), "ValueError"), (ReplyError("é" * 300), "é" * 252)]:
        reply = await ask(chat, type(error).__name__)
        reader = asyncio.create_task(shown(reply))
        with pytest.raises(type(error)):
            async with reply:
                await reply.write("Let me ")
                raise error
        assert await reader == (["Let me "], {"status": "failed", "reason": reason})
        assert await status_of(answer(reply, "again")) == "failed"
    assert await texts(chat) == ["ValueError?", "ReplyError?"] and await chat.current_reply() is None


@in_a_chat
async def test_readers_end_a_reply_without_a_job(_: AsyncClient, chat: AsyncSession) -> None:
    overdue = {"status": "failed", "reason": "no job has worked on it"}
    unstarted = await ask(chat, "r1", timeout=0.2)
    assert await shown(unstarted) == ([], overdue)
    assert await status_of(answer(unstarted, "late")) == "failed"
    async with await ask(chat, "r2", timeout=0.2, keep_partial=True) as slow, aclosing(slow.events()) as body:
        await anext(body)
        assert [await anext(body) for _ in range(3)] == [": keepalive\n\n"] * 3
    dead = await ask(chat, "r3", timeout=0.2, keep_partial=True)
    with pytest.raises(asyncio.CancelledError):
        async with dead:
            await dead.write("Half")
            await until_text(dead, "Half")
            raise asyncio.CancelledError
    assert (await shown(dead))[1] == overdue
    assert await texts(chat) == ["r1?", "r2?", "", "r3?", "Half"]


@in_a_chat
async def test_a_successor_replaces_the_text(_: AsyncClient, chat: AsyncSession) -> None:
    reply = await ask(chat, "r1")
    job = await begin(reply, "Draft")
    async with aclosing(reply.events()) as body:
        ((_kind, _text, last_id),) = parsed([await anext(each async for each in body if "Draft" in each)])
    with pytest.raises(LeaseHeld):
        await answer(chat.reply("r1", wait=0), "second")
    await crash(job)
    async with reply:
        for data in ["Go\n\n", {"type": "tool_call"}, "\ud83d", "\ude00"]:
            await reply.write(data)
        reply.message = {"content": "custom"}
    for id in (last_id, "no offset"):
        events = [each[:2] for each in parsed([each async for each in reply.events(id)])]
        assert events[:3] == [("reset", None), ("message", "Go\n\n"), ("activity", {"type": "tool_call"})]
        assert events[-1] == ("end", COMPLETE) and "custom" not in str(events)
    assert await texts(chat) == ["r1?", "custom"] and (await reply.read()).text == "Go\n\n😀"


@in_a_chat
async def test_short_responses_resume_without_a_gap(_: AsyncClient, chat: AsyncSession) -> None:
    reply = await ask(chat, "r1")
    reader = asyncio.create_task(shown(reply, duration=0.01))
    async with reply:
        for number in range(40):
            await reply.write(f"{number} ")
            await asyncio.sleep(0.01)
    assert await reader == (["".join(f"{number} " for number in range(40))], COMPLETE)


@in_a_chat
async def test_others_store_the_answer_of_a_job_that_died_after_closing(
    client: AsyncClient, chat: AsyncSession
) -> None:
    helpers: list[Callable[[AsyncReply], Awaitable[Any]]] = [
        shown,
        AsyncReply.stop,
        lambda _: chat.current_reply(),
        lambda reply: status_of(answer(reply, "again")),
        lambda _: ask(chat, "next"),
    ]
    for number, helper in enumerate(helpers):
        reply = await ask(chat, f"r{number}")
        async with client.session(reply.name).writer() as writer:
            await writer.write("Done")
        await helper(reply)
        assert (await texts(chat))[2 * number :][:2] == [f"r{number}?", "Done"]


@in_a_chat
async def test_a_rejected_message_does_not_block_the_chat(_: AsyncClient, chat: AsyncSession) -> None:
    reply = await ask(chat, "r1")
    with pytest.raises(ReplyEnded, match="rejected the message"):
        async with reply:
            for _piece in range(9):
                await reply.write("x" * 2**20)
    assert await chat.current_reply() is None and await texts(chat) == ["r1?"]


@in_a_chat
async def test_replies_are_unlisted_and_deleted_with_their_chat(client: AsyncClient, chat: AsyncSession) -> None:
    user = chat.name.removesuffix("chat")
    await answer(await ask(chat, "r1"), "Done")
    job = await begin(await ask(chat, "r2", keep_partial=True), "Half")
    assert [name async for name in client.sessions(user)] == [chat.name]
    assert [info.name async for info in client.session_details(user, order="changed")] == [chat.name]
    fork = await chat.fork(f"{user}fork")
    assert await fork.current_reply() is None
    assert len([name async for name in client.sessions(f"{chat.name}/@raftd/")]) == 2
    assert await chat.delete()
    assert await status_of(job) == await status_of(answer(chat.reply("r2"), "again")) == "gone"
    assert await shown(chat.reply("r1")) == ([], {"status": "gone", "reason": None})
    assert await client.delete_sessions(user) == 1


@in_a_chat
async def test_a_stop_cancels_the_wait_for_a_lease(client: AsyncClient, chat: AsyncSession) -> None:
    async def job() -> None:
        async with reply:
            await reply.write("Waiting")
            async with client.lease(chat.name, wait=LONG):
                pytest.fail("the job has run")

    reply = await ask(chat, "r1")
    async with client.lease(chat.name, owner="another run"):
        task = asyncio.create_task(job())
        await until_text(reply, "Waiting")
        await reply.stop()
        assert await status_of(task) == "stopped"


@in_a_chat
async def test_write_all_closes_its_source(_: AsyncClient, chat: AsyncSession) -> None:
    closed = []

    async def bursts() -> AsyncIterator[str]:
        try:
            await chat.stop()
            for _ in range(10**7):
                yield "word"
        finally:
            closed.append(True)

    source = bursts()
    with pytest.raises(Stopped):
        async with chat.writer() as writer:
            await writer.write_all(source)
    assert closed


@in_a_chat
async def test_a_source_stays_open_until_its_job_ends(_: AsyncClient, chat: AsyncSession) -> None:
    async def tokens() -> AsyncIterator[object]:
        for item in [object(), "open", object(), "unread"]:
            yield item

    source = tokens()
    with pytest.raises(TypeError):
        async with await ask(chat, "r1") as reply:
            with pytest.raises(TypeError):
                await reply.write_all(source)
            await reply.write_all(source)
    assert (await reply.read()).text == "open" and await anext(source, None) is None


@pytest.mark.nightly(job="replies")
async def test_the_timeout_spans_many_responses(node: Node) -> None:
    async with AsyncClient(node.url) as client:
        reply = await ask(client.session("idle"), "r1", timeout=5)
        assert await shown(reply, duration=1) == ([], {"status": "failed", "reason": "no job has worked on it"})


@pytest.mark.nightly(job="replies")
async def test_a_reader_needs_no_write_access(closed: Closed) -> None:
    def client_with(name: str, rule: str) -> AsyncClient:
        return AsyncClient(*closed.urls, token=closed.token("create", name, rule), authority=closed.authority)

    async with client_with("app", "--write=*") as app, client_with("viewer", "--read=sessions/*") as viewer:
        await answer(await ask(app.session("shared"), "r1"), "Hi")
        assert await shown(viewer.session("shared").reply("r1")) == (["Hi"], COMPLETE)
        await ask(app.session("shared"), "r2", timeout=0.2)
        assert (await shown(viewer.session("shared").reply("r2")))[1]["status"] == "failed"
    async with client_with("narrow", "--write=sessions/shared") as narrow:
        assert await narrow.session("shared").delete() and not await narrow.session("shared").delete()


def test_a_finished_reply_fits_one_response_on_a_slow_link(node: Node, monkeypatch: pytest.MonkeyPatch) -> None:
    receive = AsyncFollower._receive

    async def receive_late(follower: AsyncFollower) -> None:
        await asyncio.sleep(0.15)
        await receive(follower)

    async def test(_: AsyncClient, chat: AsyncSession) -> None:
        await answer(reply := await ask(chat, "r1"), "Hi")
        events = parsed([each async for each in reply.events(duration=0.01)])
        assert [each[:2] for each in events] == [("message", "Hi"), ("end", COMPLETE)]

    monkeypatch.setattr(AsyncFollower, "_receive", receive_late)
    in_a_chat(test)(node)


@pytest.mark.smoke
def test_the_blocking_client(node: Node) -> None:
    def tokens(reply_id: str) -> Iterator[str]:
        yield "late"
        with client.lease("other") as lease:
            reply.fence(lease)
            assert chat.reply(reply_id).stop() and client.holder("other") is None

    with Client(node.url) as client:
        chat = client.session("blocking")
        chat.reply("r1").start(append=["Hi"])
        with chat.reply("r1") as reply:
            reply.write_all(iter(["Hel", "lo"]))
        assert [each[:2] for each in parsed(reply.events())] == [("message", "Hello"), ("end", COMPLETE)]
        chat.reply("r2").start()
        with pytest.raises(ReplyEnded, match="stopped"), chat.reply("r2") as reply:
            reply.write_all(tokens("r2"))
        assert stored(chat) == ["Hi", {"role": "assistant", "content": "Hello"}]
