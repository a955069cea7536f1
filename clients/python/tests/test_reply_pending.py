"""Pending messages, with a plain log in place of a framework."""

import asyncio
from contextlib import suppress
from uuid import uuid4

import pytest
from javascript_actor import EVENTS, javascript
from raftd import AsyncClient, Conflict, InvalidRequest, LeaseLost, ReplyEnded
from raftd._adapters.conversations.conversations import Conversations
from raftd._adapters.conversations.run import framework_run
from raftd._replies.pending import Pending
from replies import LONG, shown

DAY = 86400
LIMIT = 64 << 10
STEPS = ["read", "delivered", "storing", "stored", "confirmed", "streamed", "answered"]


@pytest.fixture(scope="module")
def url(shared_node):
    return shared_node(f"--max-append-size={LIMIT}").url


class Chat:
    """It has the name of a Claude session, which JavaScript can use too."""

    def __init__(self, client, ttl=None):
        self.client = client
        self.prefix = f"{uuid4()}/"
        self.log = client.session(f"{self.prefix}p/s/")
        self.queue = client.session(f"{self.log.name}/@raftd/replies")
        self.replies = Conversations(client, self.prefix, ttl, None).replies(self.log.name)

    def reply(self, id):
        return self.replies.reply(id, lease_ttl=LONG)

    async def ask(self, id, **options):
        await self.reply(id).start(append=[f"{id}?"], timeout=10 * LONG, **options)

    async def history(self):
        return [entry.data async for entry in self.log.entries()]

    async def pending(self):
        return [each["content"] for each in await self.replies.pending()]

    async def job(self, id, dies_at=None):
        def reach(step):
            if step == dies_at:
                raise LeaseLost("the worker has died")

        async def count_stored(position, messages):
            return min(len(history) - position, len(messages))

        async def last_answers():
            return [each for each in history[-1:] if each.endswith("!")]

        with suppress(LeaseLost, ReplyEnded):
            async with self.reply(id) as reply, framework_run(reply, None, 0) as run:
                history = await self.history()
                messages = await run.pending(count_stored, last_answers)
                reach("read")
                await run.deliver(len(history), messages)
                reach("delivered")
                for each in messages:
                    await self.log.write(append=[each.message["content"]], lease=reply.lease)
                    reach("storing")
                reach("stored")
                await run.confirm_delivery()
                reach("confirmed")
                await run.extend(id, f"{id}:")
                reach("streamed")
                if f"{id}:!" not in history:
                    await self.log.write(append=[f"{id}:!"], lease=reply.lease)
                reach("answered")
                await run.reconcile([f"{id}:!"])


@pytest.fixture
def client(url):
    return AsyncClient(url)


@pytest.mark.parametrize("step", STEPS)
@pytest.mark.parametrize("then", ["rerun", "stop", "ask"])
async def test_each_message_is_stored_once(client, step, then):
    chat = Chat(client)
    await chat.ask("a")
    await chat.ask("b", keep_partial=True)
    await chat.job("b", step)
    if then == "rerun":
        await chat.job("b")
        assert (await shown(chat.reply("b")))[0] == ["b:!"]
    elif then == "stop":
        assert all(await asyncio.gather(chat.reply("b").stop(), chat.reply("b").stop()))
    for id in "cabc":
        await chat.ask(id)
    await chat.job("c")
    answer = ["b:!"] if then == "rerun" or step == "answered" else ["b:"] if step == "streamed" else []
    assert await chat.history() == ["a?", "b?", *answer, "c?", "c:!"]
    info = await chat.queue.info()
    # Release 0.7 recognizes only this form.
    assert (info.next_index, info.state, info.ttl) == (0, {}, DAY)


@pytest.mark.parametrize("turns", [5, pytest.param(150, marks=pytest.mark.nightly(job="replies"))])
async def test_tabs_and_jobs_race(client, random, turns):
    async def later(action, *arguments, **options):
        for _ in range(random.choice([0, random.randrange(80)])):
            await chat.log.info()
        await action(*arguments, **options)

    async def use_tab(tab):
        for id in (f"{tab}{turn}" for turn in range(turns)):
            keeps = random.random() < 0.7
            retry = asyncio.create_task(later(chat.ask, id, keep_partial=keeps))
            await chat.ask(id, keep_partial=keeps)
            other = random.choice([chat.reply(id).stop, chat.reply(id).read, chat.replies.current_reply])
            await asyncio.gather(retry, chat.job(id, random.choice([None, *STEPS])), later(other))
            if random.random() < 0.3:
                await chat.job(id)

    chat = Chat(client)
    await asyncio.gather(use_tab("a"), use_tab("b"))
    await chat.ask("z")
    await chat.job("z")
    history = await chat.history()
    for tab in "ab":
        questions = [each for each in history if each[0] == tab and each[-1] == "?"]
        assert questions == [f"{tab}{turn}?" for turn in range(turns)]
    for previous, each in zip(["", *history], history, strict=False):
        assert each[-1] == "?" or previous == each.partition(":")[0] + "?"
    assert not await chat.pending()


@pytest.mark.parametrize("source", ["adapter", "start", "conversation"])
@pytest.mark.parametrize("ttl", [None, 600, 7 * DAY])
async def test_pending_messages_have_the_ttl_of_the_conversation(client, source, ttl):
    chat = Chat(client, ttl if source == "adapter" else None)
    with pytest.raises(ValueError, match="ttl must be"):
        await chat.ask("a", ttl=0)
    if source == "conversation":
        await chat.log.write(ttl=ttl)
    await chat.ask("a", **({"ttl": ttl} if source == "start" else {}))
    for id in "ab":
        await chat.reply(id).start()
        assert (await chat.queue.info()).ttl == (ttl and max(ttl, DAY))
        await chat.reply(id).stop()
        assert (await chat.queue.info()).ttl == ttl
    await chat.reply("c").start(keep_partial=True)
    await chat.job("c", "streamed")
    await chat.reply("c").stop()
    assert (await chat.pending(), (await chat.queue.info()).ttl) == (["c:"], ttl)


@pytest.mark.parametrize("ttl", [None, 600])
@pytest.mark.parametrize("step", ["read", "delivered", "streamed", None])
@pytest.mark.parametrize("is_stopped", [False, True])
async def test_pending_messages_are_unlisted_and_deleted(client, ttl, step, is_stopped):
    chat = Chat(client, ttl)
    await chat.ask("a", keep_partial=True)
    await chat.job("a", step)
    if is_stopped:
        await chat.reply("a").stop()
    assert {name async for name in client.sessions(chat.prefix)} <= {chat.log.name}
    await chat.log.delete()
    await chat.reply("a").stop()
    await chat.job("a")
    assert await client.delete_sessions(chat.prefix) == 0


async def test_the_largest_question_that_start_accepts_is_delivered(client):
    chat = Chat(client)
    for size in range(LIMIT, 0, -256):
        with suppress(InvalidRequest):
            await chat.reply("a").start(append=["x" * size])
            break
    assert 0.7 * LIMIT < size < 0.75 * LIMIT
    await chat.job("a")
    await chat.reply("b").start(append=[letter * size for letter in "xyz"])
    await chat.job("b", "storing")
    await chat.job("b")
    assert await chat.history() == ["x" * size, "a:!", *(letter * size for letter in "xyz"), "b:!"]


async def test_a_decision_completes_one_reply(client):
    chat = Chat(client)
    for id in ("call", "call~2", "call~3"):
        if current := await chat.replies.current_reply():
            await current.stop()
        clicks = await asyncio.gather(chat.replies.resume("call"), chat.replies.resume("call"))
        assert [each.id for each in clicks] == [id, id]
    other, _ = await asyncio.gather(chat.replies.resume("other"), chat.job(id))
    await chat.job(other.id)
    assert await chat.replies.resume("call") is None
    assert await chat.history() == ["call~3:!", "other:!"]


async def test_a_decision_supersedes_no_question(url, monkeypatch):
    monkeypatch.setattr("raftd._adapters.replies.ENDING_SECONDS", 0.01)

    async def ask_later(requests):
        for _ in range(requests):
            await chat.log.info()
        await chat.ask("a")

    async with AsyncClient(url) as client:
        for requests in range(8):
            chat = Chat(client)
            if (await asyncio.gather(chat.replies.resume("call"), ask_later(requests)))[0]:
                await chat.job("call")
                assert await chat.history() == ["call:!"]
            assert await chat.replies.resume("call") is None
            assert (await chat.replies.current_reply()).id == "a"
        await chat.job("a", "streamed")
        assert await chat.replies.resume("call") is None
        await chat.job("a")
        assert (await chat.history())[-2:] == ["a?", "a:!"]


@pytest.mark.parametrize("source", ["the job", "a handler of 0.9"])
async def test_any_delivered_question_withdraws_a_decision(url, monkeypatch, source):
    monkeypatch.setattr("raftd._adapters.replies.ENDING_SECONDS", 0.01)
    async with AsyncClient(url) as client:
        chat = Chat(client)
        await chat.reply("a").start(append=[] if source == "the job" else ["a?"])
        await client.session(chat.reply("a").name).write(unset=["asks"])
        async with chat.reply("a") as reply, framework_run(reply, None, 0) as run:
            prompt = Pending("prompt", "a", {"role": "user", "content": "a?"})
            await run.deliver(0, await run.pending(None, None) or [prompt])
            await run.confirm_delivery()
            assert await chat.replies.resume("call") is None


async def test_a_question_whose_job_is_queued_withdraws_a_decision(url, monkeypatch):
    monkeypatch.setattr("raftd._adapters.replies.ENDING_SECONDS", 0.01)
    async with AsyncClient(url) as client:
        chat = Chat(client)
        await chat.reply("a").start()
        assert await chat.replies.resume("call") is None
        await chat.reply("a").stop()
        await chat.replies.resume("queued")
        with pytest.raises(Conflict, match="reply queued is still open"):
            await chat.replies.resume("call", wait=0)


@pytest.mark.parametrize("open_reply", ["decides", "has paused", "unknown"])
async def test_a_decision_waits_for_an_open_reply_or_raises(url, monkeypatch, open_reply):
    monkeypatch.setattr("raftd._adapters.replies.ENDING_SECONDS", 0)

    async def click(id):
        await chat.job((await chat.replies.resume(id, wait=LONG)).id)

    async with AsyncClient(url) as client, asyncio.TaskGroup() as clicks:
        chat = Chat(client)
        if open_reply == "decides":
            await chat.replies.resume("a")
        else:
            await chat.reply("a").start(append=["a?"] if open_reply == "has paused" else [])
        others = "" if open_reply == "unknown" else "bcd"
        async with chat.reply("a") as reply, framework_run(reply, None, 0) as run:
            if open_reply == "has paused":
                await run.deliver(0, await run.pending(None, None))
                await run.add({"type": "interrupt", "id": None})
                await run.writer.flush()
            waiting = [clicks.create_task(click(id)) for id in others]
            for wait in 0, 0.01:
                with pytest.raises(Conflict, match="reply a is still open"):
                    await chat.replies.resume("e", wait=wait)
        await asyncio.gather(*waiting, click("e"))
        assert sorted(await chat.history()) == [f"{id}:!" for id in others + "e"]


@pytest.mark.debian("nodejs")
@pytest.mark.ci
@pytest.mark.parametrize(("ttl", "own_ttl"), [(None, None), (None, 900), (7 * DAY, 900)])
async def test_javascript_leaves_what_python_leaves(client, url, random, ttl, own_ttl):
    def in_javascript(body):
        names = """
            const store = new RaftdSessionStore(client, { prefix, ttl: ttl ?? undefined });
            const replies = store.replies({ projectKey: "p", sessionId: "s" });
            const reply = replies.reply(id);
        """
        return run(names + body, prefix=mixed.prefix, ttl=ttl, id=id, keepPartial=keeps)

    async def layout(chat):
        info = await chat.queue.info()
        return info.ttl, info.state, [each.data | {"id": len(each.data["id"])} async for each in chat.queue.entries()]

    chats = pure, mixed = Chat(client, ttl), Chat(client, ttl)
    for chat in chats if own_ttl else []:
        await chat.log.write(ttl=own_ttl)
    cases = [(step, end) for step in ("delivered", "confirmed", "streamed") for end in ("stop", "read", "start")]
    with javascript(url) as run:
        for number, (step, end) in enumerate(random.sample(cases, len(cases))):
            id = f"r{number}"
            keeps = random.random() < 0.8
            for chat in chats:
                await chat.ask(id, keep_partial=keeps)
                await chat.job(id, step)
                if end == "read":
                    await client.session(chat.reply(id).name).stop("failed: test")
            if end == "start":
                id += "+"
                await pure.reply(id).start(keep_partial=keeps)
                in_javascript("await reply.start({ keepPartial })")
                assert await layout(mixed) == await layout(pure)
                await asyncio.gather(*(chat.job(id, step) for chat in chats))
            await pure.reply(id).stop("user")
            in_javascript(EVENTS if end == "read" else "await reply.stop('user')")
            assert await layout(mixed) == await layout(pure)
            assert in_javascript("return await replies.pending()") == await pure.replies.pending()
        assert await mixed.history() == await pure.history()
        await mixed.ask("last")
        assert in_javascript("return await store.listSubkeys({ projectKey: 'p', sessionId: 's' })") == []
        run("await client.session(name).delete()", name=mixed.log.name)
        assert await client.delete_sessions(mixed.prefix) == 0
