"""Judges what an operator's retry does to a failed reply. The judge takes the steps of the queue and of its worker.

It draws where the job fails, who ends its reply, which logs expire, what happens to the conversation meanwhile, and
after which write of the reopening a worker dies. An unchanged conversation must get the answer of an undisturbed run.
Any other must stay as it is, and its job may end only if a later reply has had the question."""

import asyncio
import os
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from random import Random
from typing import Any

import pytest
from framework_replies import PLACES, QUESTION, Framework
from raftd import AsyncClient, ReplyEnded, ReplyError
from raftd._replies.queued import QueuedReply
from replies import LONG, shown

TURN = [QUESTION, "Checking. ", "Sent."]
SEQUELS = ["open", "complete", "stopped", "failed", "deleted", "begun again"]
IN_JAVASCRIPT = """
    const { Transport } = await import(`${source}/core/transport.js`);
    const { QueuedReply } = await import(`${source}/replies/queued.js`);
    const transport = new Transport([url], { timeout: 50 });
    const write = transport.write.bind(transport);
    transport.write = (...given) => writes-- > 0 ? write(...given) : Promise.reject(new RangeError("dead"));
    const reply = new QueuedReply(transport, queue, job);
    const lease = await client.lease(`job ${queue}`, { ttl: 120 });
    try {
      await (reason ? reply.fail(reason) : reply.reopen(lease));
      return "done";
    } catch (error) {
      return error.message === "dead" ? "dead" : error.name + (error.name.startsWith("Reply") ? "" : error.stack);
    } finally {
      await lease.release();
    }
"""


class Death(BaseException):
    """The worker cleans nothing up."""


@dataclass
class Plan:
    earlier_turns: int
    place: str | None
    """None if the handler fails before the reply's block."""
    asks_in_start: bool
    keep_partial: bool
    ended_by: str
    """The `worker`, one that leaves `no record` like those of release 0.11, or `nobody`."""
    expires: bool
    failed_retries: int
    writes_before_death: int | None
    sequel: str | None

    @staticmethod
    def drawn(random: Random) -> "Plan":
        return Plan(
            random.randrange(2),
            random.choice([None, *PLACES]),
            random.random() < 0.7,
            random.random() < 0.5,
            random.choice(["worker", "worker", "no record", "nobody"]),
            random.random() < 0.5,
            int(random.random() < 0.25),
            random.randrange(4) if random.random() < 0.4 else None,
            random.choice(SEQUELS) if random.random() < 0.5 else None,
        )


class Trial:
    def __init__(self, app: Framework, plan: Plan, url: str, javascript: Callable[..., Any] | None):
        self.app, self.plan, self.url, self.javascript = app, plan, url, javascript
        self.client = app.client
        self.is_plain = not app.replies._framework

    async def ask(self, id: str, in_start: bool = True) -> None:
        job = self.client.queue(self.app.user).job(None, id=id)
        question = [{"role": "user", "content": QUESTION}] if in_start or self.is_plain else []
        await self.app.replies.reply(id).start(append=question, job=job, keep_partial=self.plan.keep_partial)

    async def worker(self, id: str, reason: str | None = None, writes: int | None = None) -> str:
        """Fails the reply with a reason, or else reopens it. Returns `done`, `dead` or the name of the error."""
        link = {"conversation": self.app.replies._conversation, "id": id, "framework": not self.is_plain}
        job, left = {"id": id, "reply": link}, 1000 if writes is None else writes
        if self.javascript:
            source = os.path.abspath(f"{__file__}/../../../javascript/src")
            values = {"source": source, "url": self.url, "queue": self.app.user, "job": job, "writes": left}
            return str(await asyncio.to_thread(self.javascript, IN_JAVASCRIPT, reason=reason, **values))
        async with self.client.lease(f"job {self.app.user}", ttl=LONG) as lease:
            reply = QueuedReply(self.client._transport.cluster, self.app.user, job)
            send = self.client._transport.send

            async def send_until_death(step: Any) -> Any:
                nonlocal left
                left -= step.request.method != "GET" and step.request.path.startswith("/v1/sessions")
                if left < 0 and step.request.path.startswith("/v1/sessions"):
                    raise Death
                return await send(step)

            with pytest.MonkeyPatch.context() as patch:
                patch.setattr(self.client._transport, "send", send_until_death)
                try:
                    await self.client._transport.run(reply.fail(reason) if reason else reply.reopen(lease))
                except (Death, ReplyEnded, ReplyError) as error:
                    return "dead" if isinstance(error, Death) else type(error).__name__
        return "done"

    async def set_aside(self, id: str, place: str | None, ended_by: str) -> None:
        if place:
            self.app.fail_at = place
            with pytest.raises(ConnectionError):
                await self.app.job(id)
            self.app.fail_at = None
        failed = f"queues/{self.app.user}/failed/{id}"
        await self.client.put(failed, "{}")
        if ended_by == "worker":
            assert await self.worker(id, "ConnectionError") == "done"
        elif ended_by == "no record":
            await self.client._transport.run(self.app.replies.reply(id)._log.end("failed", "ConnectionError"))
        assert (await self.app.replies.reply(id).read()).status == ("open" if ended_by == "nobody" else "failed")
        await self.client.delete(failed)

    async def expire(self, id: str) -> None:
        await self.client.session(self.app.replies.reply(id).name).delete()

    async def continue_conversation(self, sequel: str) -> None:
        if sequel in ("deleted", "begun again"):
            await (self.app.delete() if self.plan.place or self.is_plain else self.app.replies.delete())
        if sequel != "deleted":
            await self.ask("newer")
        if sequel == "complete":
            await self.app.job("newer")
        elif sequel in ("stopped", "begun again"):
            await self.app.replies.reply("newer").stop()
        elif sequel == "failed":
            await self.set_aside("newer", PLACES[0], self.plan.ended_by.replace("nobody", "worker"))

    async def contents(self) -> list[Any]:
        logs = [self.app.replies._conversation, self.app.replies._chat.name]
        current = await self.app.replies.current_reply()
        return [
            current and current.id,
            *[(await self.client.session(each).read(empty_if_absent=True)).entries for each in logs],
        ]

    async def run(self) -> str:
        app, plan = self.app, self.plan
        for turn in range(plan.earlier_turns):
            await self.ask(f"earlier {turn}")
            await app.job(f"earlier {turn}")
        await self.ask("r", plan.asks_in_start)
        await self.set_aside("r", plan.place, plan.ended_by)
        for _ in range(plan.failed_retries):
            assert await self.worker("r") == "done"
            # Release 0.11 reopens no reply.
            plan.ended_by = plan.ended_by.replace("no record", "worker")
            await self.set_aside("r", plan.place, plan.ended_by)
        if has_expired := plan.expires and plan.ended_by != "nobody":
            await self.expire("r")
        is_open = plan.ended_by == "nobody"
        if plan.writes_before_death is not None:
            is_open |= await self.worker("r", writes=plan.writes_before_death) == "done"
        if plan.sequel:
            await self.continue_conversation(plan.sequel)
            # Without a record, only the newer reply's log shows whose question is the last one.
            if has_expired and plan.ended_by == "worker" and not is_open and plan.sequel not in ("open", "deleted"):
                await self.expire("newer")
        before = await self.contents()
        result = await self.worker("r")
        is_pending = plan.asks_in_start and plan.place is None
        is_unknown = has_expired and plan.ended_by == "no record" and not (self.is_plain or is_pending)
        if plan.sequel or is_unknown:
            may_end = plan.sequel == "complete" or (is_open and plan.sequel in SEQUELS[:4])
            assert result in (("ReplyError", "ReplyEnded") if may_end else ("ReplyError",)), result
            assert await self.contents() == before and (await app.replies.reply("r").read()).status != "open"
            return result
        assert result == "done" and (await app.replies.reply("r").read()).retrying, result
        await app.job("r")
        parts, end = await shown(app.replies.reply("r"))
        assert end["status"] == "complete" and [each for each in parts if isinstance(each, str)] == TURN[1:], parts
        assert await app.texts() == TURN * (plan.earlier_turns + 1)
        assert self.is_plain or (app.mails == plan.earlier_turns + 1 and not await app.replies.pending())
        assert await self.worker("r") == "ReplyEnded"
        return "answered"


def check_retries(
    kind: Callable[[AsyncClient], Framework], url: str, seed: int, count: int, javascript: Any = None
) -> None:
    async def main() -> None:
        async with AsyncClient(url, timeout=50) as client:
            for each in range(seed, seed + int(os.environ.get("RAFTD_SEEDS", count))):
                plan = Plan.drawn(Random(each))
                try:
                    async with asyncio.timeout(LONG):
                        results[await Trial(kind(client), plan, url, javascript).run()] += 1
                except BaseException as error:
                    error.add_note(f"RAFTD_TEST_SEED={each} RAFTD_SEEDS=1: {plan}")
                    raise

    results: Counter[str] = Counter()
    asyncio.run(main())
    print(f"from seed {seed}: {dict(results)}")
