"""Decisions in threads that have lost checkpoints."""

import re
from functools import partial

import pytest
from langgraph.checkpoint.memory import InMemorySaver
from raftd.langgraph import RaftdSaver

from .test_langgraph_decisions import BEFORE, Unlisted, in_loop, shop_at


class Shallow(InMemorySaver):
    async def alist(self, config, **_):
        if saved := await self.aget_tuple(config):
            yield saved._replace(parent_config=None)


@pytest.mark.parametrize("saver", [RaftdSaver, partial(RaftdSaver, layout="keys"), Unlisted])
@pytest.mark.parametrize(("place", "durability"), [("root", "sync"), ("root", "exit"), ("called", "sync")])
@pytest.mark.ci
@in_loop
async def test_a_pruned_thread_takes_only_the_current_click(node, place, durability, saver, caplog):
    async with shop_at(node, place, BEFORE, ["sms-5000"], saver) as shop:
        old, new = [await shop.ask(id, durability=durability) for id in ("web-5", "sms-5000")]
        await shop.prune()
        await shop.expire("web-5")
        await shop.expire("sms-5000")
        assert await shop.click(old, durability=durability) and not shop.paid
        assert re.search("after-web-5 runs nothing: the thread .*without a question", caplog.text)
        await shop.click(new, durability=durability)


@pytest.mark.parametrize("way", ["click", "start"])
@pytest.mark.ci
@in_loop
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
@in_loop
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
@in_loop
async def test_a_label_passes_in_a_thread_with_its_whole_history(node, place, durability, saver, caplog):
    async with shop_at(node, place, BEFORE, ["7"], saver) as shop:
        shop.config["configurable"]["thread_id"] = str(shop.config["configurable"]["thread_id"])
        for amount in "5", "7":
            await shop.ask(amount, durability=durability)
            await shop.expire(amount)
        await shop.click("after-review", durability=durability)
    assert "runs nothing" not in caplog.text


@in_loop
async def test_a_saver_that_keeps_one_checkpoint_takes_no_old_click(node):
    async with shop_at(node, "root", BEFORE, [], lambda _: Shallow()) as shop:
        shop.config["configurable"]["thread_id"] = "t"
        old = await shop.ask("web-5")
        await shop.ask("sms-5000")
        await shop.expire("web-5")
        await shop.click(old)
