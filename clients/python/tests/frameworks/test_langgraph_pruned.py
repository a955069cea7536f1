"""Decisions in threads that have lost checkpoints."""

import re
from uuid import uuid4

import pytest
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.types import Command
from raftd import AsyncClient
from raftd.langgraph import RaftdSaver, stream_reply
from replies import LONG
from servers import Response, forward, serving

from .generated_clicks import ID_FORMS
from .test_langgraph_decisions import BEFORE, Shop, Unlisted, shop_at


class Shallow(InMemorySaver):
    async def alist(self, config, **_):
        if saved := await self.aget_tuple(config):
            yield saved._replace(parent_config=None)


@pytest.mark.parametrize("saver", [RaftdSaver, Unlisted])
@pytest.mark.parametrize(("place", "durability"), [("root", "sync"), ("root", "exit"), ("called", "sync")])
@pytest.mark.ci
async def test_a_pruned_thread_takes_only_the_current_click(node, place, durability, saver, caplog):
    async with shop_at(node, place, BEFORE, ["sms-5000"], saver) as shop:
        old, new = [await shop.ask(id, durability=durability) for id in ("web-5", "sms-5000")]
        await shop.prune()
        await shop.expire("web-5")
        await shop.expire("sms-5000")
        assert await shop.click(old, durability=durability) and not shop.paid
        assert "outdated" in (await shop.replies.reply(old).read()).reason
        assert re.search("after-web-5 runs nothing: the thread .*without a question", caplog.text)
        await shop.click(new, durability=durability)


@pytest.mark.parametrize("way", ["click", "start"])
@pytest.mark.ci
async def test_a_pruned_thread_rejects_a_label_but_can_continue(node, way):
    async with shop_at(node, "root", BEFORE, ["5"]) as shop:
        await shop.ask("5")
        await shop.prune()
        shown_again = await shop.click("after-review")
        assert not shop.paid
        if way == "click":
            await shop.click(shown_again)
        else:
            await shop.replies.reply("on purpose").start()
            await shop.job("on purpose")


@pytest.mark.parametrize("edits", [1, 2])
@pytest.mark.ci
async def test_a_thread_that_was_pruned_to_an_edit_takes_no_old_click(node, edits):
    async with shop_at(node, "root", BEFORE, ["4"]) as shop:
        old, new = await shop.ask("5"), await shop.ask("5000")
        for _ in range(edits):
            await shop.graph.aupdate_state(shop.config, {"messages": ["4"]}, "plan")
        await shop.prune()
        shown_again = await shop.click(old)
        assert not shop.paid
        # A second edit hides which checkpoint was edited.
        await shop.click(new if edits == 1 else shown_again)


@pytest.mark.parametrize("saver", [RaftdSaver, Unlisted, lambda _: InMemorySaver()])
@pytest.mark.parametrize("durability", ["sync", "exit"])
@pytest.mark.parametrize("place", ["root", "node"])
@pytest.mark.ci
async def test_a_label_passes_in_a_thread_with_its_whole_history(node, place, durability, saver, caplog):
    async with shop_at(node, place, BEFORE, ["7"], saver) as shop:
        shop.config["configurable"]["thread_id"] = str(shop.config["configurable"]["thread_id"])
        for amount in "5", "7":
            await shop.ask(amount, durability=durability)
            await shop.expire(amount)
        await shop.click("after-review", durability=durability)
    assert "runs nothing" not in caplog.text


@pytest.mark.parametrize("saver", [RaftdSaver, lambda _: InMemorySaver()])
@pytest.mark.parametrize("pause", ["breakpoint", "interrupt"])
@pytest.mark.ci
async def test_a_thread_that_was_begun_again_tells_old_clicks_from_labels(node, pause, saver, random):
    names = [form(random, number) for number, form in enumerate(ID_FORMS.values())]
    old = random.sample(names, len(names) // 2)
    labels = [each for each in names if each not in old]
    input = Command(resume="yes") if pause == "interrupt" else None
    async with shop_at(node, "root", {} if input else BEFORE, [f"for {each}" for each in labels], saver) as shop:
        thread = shop.config["configurable"]["thread_id"] = str(shop.config["configurable"]["thread_id"])
        shop.questions = ["Sure?"] if input else []
        for id in old:
            await shop.ask(id)
        await shop.graph.checkpointer.adelete_thread(thread)
        await shop.replies.delete()
        assert not [name async for name in shop.client.sessions("langgraph/") if "@" in name]
        for click, label in zip(old, labels, strict=True):
            await shop.ask(f"for {label}")
            for name in click, label:
                assert f"for {label}" not in shop.paid
                await shop.job((await shop.replies.resume(f"after-{name}")).id, input)


async def test_an_expired_reply_without_a_checkpoint_is_no_label(node):
    async with shop_at(node, "root", BEFORE, []) as shop:
        await shop.ask("5")
        await shop.click(late := uuid4().hex, "yes")
        await shop.expire(late)
        await shop.ask("5000")
        await shop.click(f"after-{late}")


async def test_a_token_for_one_thread_takes_the_current_click_but_no_label(closed, caplog):
    token = "replaced below"
    async with AsyncClient(*closed.urls, token=lambda: token, authority=closed.authority, timeout=50) as client:
        shop = Shop(client, "root", BEFORE, InMemorySaver())
        thread = shop.config["configurable"]["thread_id"] = str(shop.config["configurable"]["thread_id"])
        token = closed.token("create", "one", f"--write=sessions/langgraph/{thread}*", "--write=leases/*")
        await shop.ask("5")
        shown_again = await shop.click("after-review")
        assert not shop.paid and "the token cannot check" in caplog.text
        await shop.click(shown_again)
        assert shop.paid == ["5"]


@pytest.mark.parametrize("status", [400, 401, 403, 404])
async def test_a_proxy_for_one_thread_passes_the_current_click_but_no_label(node, status):
    def respond(request):
        # This proxy cannot stream.
        if request.path.startswith("/v1/watch"):
            return Response(403)
        return Response(status) if "pauses" in request.path else forward(request, node.url)

    async def job(reply):
        async with reply:
            await stream_reply(reply, shop.graph, None, shop.config)

    with serving(respond) as proxy:
        async with AsyncClient(proxy, timeout=50) as client:
            shop = Shop(client, "root", BEFORE, InMemorySaver())
            await (first := shop.replies.reply("first", lease_ttl=LONG)).start(append=["5"])
            await job(first)
            await job(await shop.replies.resume("after-review"))
            assert not shop.paid
            await job(await shop.replies.resume("after-first"))
            assert shop.paid == ["5"]


async def test_a_saver_that_keeps_one_checkpoint_takes_no_old_click(node):
    async with shop_at(node, "root", BEFORE, [], lambda _: Shallow()) as shop:
        shop.config["configurable"]["thread_id"] = "t"
        old = await shop.ask("web-5")
        await shop.ask("sms-5000")
        await shop.expire("web-5")
        await shop.click(old)
