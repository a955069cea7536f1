"""Tests the handler of refund.py on a running node. `until_empty` makes the worker return when it has no jobs left.

Usage: SHOP_NODE=http://127.0.0.1:8001 python examples/test_refund.py
"""

import os
import unittest
from typing import Any
from uuid import uuid4

import raftd
from refund import ScriptedModel, Shop


class UnreliableModel(ScriptedModel):
    is_down: bool = False

    def _generate(self, *arguments: Any, **options: Any) -> Any:
        if self.is_down:
            raise ConnectionError("503 Service Unavailable")
        return super()._generate(*arguments, **options)


class ShopTest(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        client = await self.enterAsyncContext(raftd.AsyncClient(os.getenv("SHOP_NODE", "http://127.0.0.1:8001")))
        self.user = uuid4().hex
        self.thread = f"{self.user}/chat"
        self.keys: list[str] = []
        self.lost_responses = 0
        self.model = UnreliableModel()
        # With a queue of its own, a test runs only its own jobs.
        self.shop = Shop(client, self.model, self.pay, queue=self.user)

    async def pay(self, order: str, key: str) -> None:
        self.keys.append(key)
        if len(self.keys) <= self.lost_responses:
            raise TimeoutError

    async def finished(self, reply: raftd.AsyncReply | None) -> raftd.ReplyInfo:
        assert reply is not None
        await self.shop.work(until_empty=True, attempts=2, backoff=0)
        return await reply.read()

    async def approval(self) -> str:
        await self.finished(await self.shop.ask(self.thread, "Refund A-17"))
        (approval,) = await self.shop.approvals(self.thread)
        self.assertEqual(self.keys, [])
        return approval

    async def test_an_approved_refund_is_paid_once_and_remembered(self) -> None:
        approval = await self.approval()
        answer = await self.finished(await self.shop.decide(self.thread, approval, True))
        self.assertEqual((answer.text, len(self.keys)), ("A-17 was refunded.", 1))
        self.assertIsNone(await self.shop.decide(self.thread, approval, True))
        for user, orders in (self.user, "A-17"), (uuid4().hex, "nothing"):
            answer = await self.finished(await self.shop.ask(f"{user}/other", "What did I get back?"))
            self.assertEqual(answer.text, f"Refunded so far: {orders}.")

    async def test_a_declined_refund_is_not_paid(self) -> None:
        answer = await self.finished(await self.shop.decide(self.thread, await self.approval(), False))
        self.assertEqual((answer.text, self.keys), ("The refund of A-17 was declined.", []))

    async def test_a_retried_payment_has_the_same_key(self) -> None:
        self.lost_responses = 1
        with self.assertLogs("raftd"):
            answer = await self.finished(await self.shop.decide(self.thread, await self.approval(), True))
        self.assertEqual((answer.text, len(self.keys), len(set(self.keys))), ("A-17 was refunded.", 2, 1))

    async def test_a_job_that_an_outage_has_failed_can_be_retried(self) -> None:
        reply = await self.shop.decide(self.thread, await self.approval(), True)
        self.model.is_down = True
        with self.assertLogs("raftd"):
            self.assertEqual((await self.finished(reply)).status, "failed")
        self.model.is_down = False
        async for job in self.shop.queue.failed():
            await job.retry()
        self.assertEqual(((await self.finished(reply)).text, len(self.keys)), ("A-17 was refunded.", 1))


if __name__ == "__main__":
    unittest.main()
