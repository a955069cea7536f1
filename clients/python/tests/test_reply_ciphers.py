"""Encrypted replies, with a plain log in place of a framework."""

import asyncio
from base64 import b64decode, b64encode

import pytest
from javascript_actor import javascript
from raftd import AsyncClient
from raftd._adapters.conversations.conversations import Conversations
from raftd._adapters.conversations.run import framework_run
from replies import LONG, shown
from test_reply_pending import Chat
from test_reply_waiting import IN_JAVASCRIPT


class Reversing:
    def encrypt(self, data):
        return b64encode(data[::-1])

    def decrypt(self, token):
        return b64decode(token)[::-1]


def with_cipher(plain, **fields):
    chat = Chat(plain.client)
    vars(chat).update(vars(plain))
    conversations = Conversations(chat.client, chat.prefix, None, None)
    chat.replies = conversations.replies(chat.log.name, **{"cipher": Reversing()} | fields)
    return chat


async def stored(chat):
    names = [name async for name in chat.client.sessions(f"{chat.log.name}/@raftd/")]
    return str([await chat.client.session(name).read() for name in names])


@pytest.mark.parametrize("started_with_cipher", [True, False])
async def test_readers_with_the_cipher_get_what_the_job_wrote(node, started_with_cipher):
    async with AsyncClient(node.url) as client, asyncio.timeout(LONG):
        chat = with_cipher(plain := Chat(client))
        await (chat if started_with_cipher else plain).reply("r").start(append=["secret?"])
        assert ("secret" in await stored(chat)) != started_with_cipher
        async with chat.reply("r") as reply, framework_run(reply, None, 0) as run:
            assert [each.message["content"] for each in await run.pending(None, None)] == ["secret?"]
            await run.deliver(0, await run.pending(None, None))
            await reply.write({"note": "secret \ud800"})
            await run.extend(1, "a secret draft")
            await run.finish([" "], "secret é")
            reply.message = {"content": "secret"}
        assert await shown(chat.reply("r")) == (
            [{"note": "secret \ud800"}, " secret é"],
            {"status": "complete", "reason": None},
        )
        assert (await chat.reply("r").read()).text == " secret é" and "secret" not in await stored(chat)


@pytest.mark.parametrize(
    "stopper", ["cipher", "plain", pytest.param("javascript", marks=[pytest.mark.debian("nodejs"), pytest.mark.ci])]
)
async def test_a_stop_needs_no_cipher_to_keep_the_text(node, stopper):
    async with AsyncClient(node.url) as client, asyncio.timeout(LONG):
        chat = with_cipher(plain := Chat(client))
        await chat.ask("secret", keep_partial=True)
        await chat.job("secret", "streamed")
        if stopper == "javascript":
            with javascript(node.url) as run:
                body = "await reply.stop(); return await reply.read().catch(String)"
                assert "encrypted" in run(IN_JAVASCRIPT + body, prefix=chat.prefix, id="secret")
        else:
            await (chat if stopper == "cipher" else plain).reply("secret").stop()
        assert await chat.pending() == ["secret:"] and "secret:" not in await stored(chat)
        await chat.ask("b")
        await chat.job("b")
        assert await chat.history() == ["secret?", "secret:", "b?", "b:!"]


async def test_without_the_cipher_nothing_is_read_or_stored(node):
    async with AsyncClient(node.url) as client, asyncio.timeout(LONG):
        chat = with_cipher(Chat(client))
        plain = with_cipher(chat, cipher=None, is_encrypted=lambda data: data.endswith("!"))
        await chat.ask("r")
        for call in plain.reply("r").read(), shown(plain.reply("r")), plain.pending(), plain.job("r"), plain.ask("s"):
            with pytest.raises(ValueError, match="it is encrypted"):
                await call
        await chat.job("r")
        with pytest.raises(ValueError, match="it is encrypted"):
            await plain.ask("s")
        with pytest.raises(TypeError, match="cipher must have"):
            with_cipher(chat, cipher="a key")
        assert await chat.history() == ["r?", "r:!"] and not await chat.pending()
