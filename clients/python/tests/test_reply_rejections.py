"""A rejected `start` changes nothing, in either client."""

import asyncio
from unittest.mock import patch
from uuid import uuid4

import pytest
from javascript_actor import javascript
from raftd import AsyncClient, Client, InvalidRequest, Message, Put, RaftdError
from replies import stored
from testbed.cluster import Cluster

LIMIT = 600_000
LARGE = "x" * (LIMIT - 1000)
REJECTED = {
    "message": {"append": [{"text": LARGE * 2}]},
    "one of two messages": {"append": [{"text": "short"}, {"text": LARGE * 2}]},
    "key": {"keys": [{"put": "k" * 100_000, "value": ""}]},
    "state": {"set": {"second": LARGE}},
    "name": {"set": {"n" * 513: 1}},
    "contradiction": {"set": {"title": 1}, "unset": ["title"]},
    "ttl": {"ttl": 10**12},
    "closed": {"append": [{"text": "short"}]},
}
IN_JAVASCRIPT = "return await client.session(chat).reply('new').start(options).then(() => true, () => false)"


@pytest.fixture(scope="module")
def url(programs, tmp_path_factory):
    flags = [f"--max-append-size={LIMIT}"]
    with Cluster.on_free_ports(programs, tmp_path_factory.mktemp("node"), flags, count=1) as cluster:
        cluster.start()
        yield cluster.nodes[0].url


def check_rejections(url, starts):
    with Client(url) as client:
        for name, options in REJECTED.items():
            chat = client.session(uuid4().hex)
            chat.write(set={"first": LARGE} if name == "state" else {})
            if name == "closed":
                chat.close()
            assert not starts(chat, options) and chat.reply("new").read().status == "gone", name
            chat.reply("old").start()
            assert not starts(chat, options), name
            assert [chat.reply(id).read().status for id in ("old", "new")] == ["open", "gone"], name
            assert starts(chat, {}) and chat.current_reply().id == "new" and not stored(chat), name


def test_python(url):
    def starts(chat, options):
        keys = [Put(each["put"], each["value"]) for each in options.get("keys", [])]
        try:
            chat.reply("new").start(**options | {"keys": keys})
        except RaftdError:
            return False
        return True

    check_rejections(url, starts)


@pytest.mark.debian("nodejs")
@pytest.mark.ci
def test_javascript(url):
    with javascript(url) as run:
        check_rejections(url, lambda chat, options: run(IN_JAVASCRIPT, chat=chat.name, options=options))


@pytest.mark.parametrize("question", [[LARGE] * 2, ["short"] * 1001], ids=["large", "many"])
def test_a_question_beyond_one_request(url, question):
    with Client(url) as client:
        chat = client.session(uuid4().hex)
        chat.reply("old").start()
        for last, error in (object(), TypeError), (Message("short", "i" * 513), InvalidRequest):
            with pytest.raises(error):
                chat.reply("new").start(append=[*question, last])
        assert chat.current_reply().id == "old"
        chat.reply("new").start(append=question)
        assert stored(chat) == question


@pytest.mark.parametrize("is_valid", [False, True])
def test_concurrent_starts_leave_the_reply_only_if_one_succeeds(url, random, is_valid):
    async def main():
        async def send_later(step):
            for _ in range(random.choice([0, 0, 5])):
                await other.get("pause")
            return await send(step)

        async with AsyncClient(url) as client, AsyncClient(url) as other:
            send = client._transport.send
            for _ in range(10):
                reply = client.session(uuid4().hex).reply("r")
                starts = [reply.start(**REJECTED["name"]), reply.start(**{} if is_valid else REJECTED["name"])]
                with patch.object(client._transport, "send", send_later):
                    await asyncio.gather(*starts, return_exceptions=True)
                assert (await reply.read()).status == ("open" if is_valid else "gone")

    asyncio.run(main())
