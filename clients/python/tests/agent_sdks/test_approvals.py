"""Runs of the OpenAI Agents SDK that wait for a person."""

import asyncio
from itertools import count
from unittest.mock import patch
from uuid import uuid4

import pytest
from agents import Agent, GuardrailFunctionOutput, Runner, function_tool, output_guardrail
from agents.extensions.memory import EncryptedSession
from agents.testing import ModelStep, ScriptedModel, assistant_message, function_call
from cryptography.fernet import Fernet
from framework_replies import Framework
from raftd import Conflict, NotFound, Put, SessionChanged
from raftd.openai_agents import (
    PendingApproval,
    RaftdSession,
    decide,
    load_paused,
    pending_approvals,
    resume_reply,
    save_paused,
    stream_reply,
)
from replies import crash, shown

from .test_openai_wrappers import Proxy


class Shop(Framework):
    """A reply whose id is a call's id approves that call. One with a random id is from `decide`."""

    def __init__(self, client):
        super().__init__(client)
        self.session = RaftdSession(client, f"{self.user}/chat é", ttl=600)
        self.replies = self.session.replies()
        self.wrap = lambda held: None
        self.calls = 0

        @function_tool(needs_approval=True)
        async def refund(order: str) -> str:
            self.mails += 1
            await self.reach("after the tool")
            return "done"

        async def respond(call):
            kinds = [item.get("type") for item in call.input]
            assert kinds.count("function_call") == kinds.count("function_call_output")
            if call.input[-1].get("type") == "function_call_output":
                await self.reach("before the answer")
                return ModelStep(output=[assistant_message("Done.", item_id=uuid4().hex)])
            self.calls += 1
            return ModelStep(output=[function_call("refund", {"order": "secret"}, call_id=f"c{self.calls}")])

        self.agent = Agent(name="shop", tools=[refund], model=ScriptedModel([ModelStep.respond(respond)] * 20))

    def held(self, owner=None):
        return self.session.exclusive()

    async def run(self, reply, held):
        if len(reply.id) > 20:
            await stream_reply(reply, held, self.agent, session=self.wrap(held))
        elif reply.id.startswith("c"):
            await resume_reply(reply, held, self.agent, {reply.id: True}, session=self.wrap(held))
        else:
            await stream_reply(reply, held, self.agent, "Refund it", session=self.wrap(held))

    async def complete(self, id):
        await self.replies.reply(id).start()
        await self.job(id)

    async def approve_all(self):
        if reply := await decide(self.session, dict.fromkeys(await self.pending(), True)):
            await self.job(reply.id)

    async def pending(self):
        return [each.call_id for each in await pending_approvals(self.client, self.user)]


@output_guardrail
async def permissive(*_):
    """With a guardrail, the SDK stores a turn's items later."""
    return GuardrailFunctionOutput(None, tripwire_triggered=False)


@pytest.mark.parametrize(
    "guardrails", [[], pytest.param([permissive], marks=pytest.mark.nightly(job="replies"))], ids=["plain", "guarded"]
)
async def test_an_approval_survives_a_crash_at_any_place(client, guardrails):
    shop = Shop(client)
    shop.agent.output_guardrails = guardrails
    for turn, place in enumerate(["after the tool", "before the answer", "after the run"], start=1):
        await crash(await shop.stalled_job(f"ask {turn}", "after the run"))
        await shop.job(f"ask {turn}")
        parts, _ = await shown(shop.replies.reply(f"ask {turn}"))
        assert parts[-1] == {"type": "approval", "name": "refund", "call_id": f"c{turn}"}
        expected = PendingApproval(shop.session.session_id, f"c{turn}", "refund", '{"order":"secret"}')
        assert await pending_approvals(client, shop.user) == [expected]
        await crash(await shop.stalled_job(f"c{turn}", place))
        await shop.job(f"c{turn}")
        assert (await shop.replies.reply(f"c{turn}").read()).text == "Done." and await shop.pending() == []
        kinds = [item.get("role") or item["type"] for item in await shop.session.get_items()]
        assert kinds == ["user", "function_call", "function_call_output", "assistant"] * turn
    assert guardrails or shop.mails == 4


@pytest.mark.parametrize("rewrites", [False, True])
async def test_a_wrapper_reads_the_pausing_turn_that_it_has_added(client, rewrites):
    class Checking(Proxy):
        async def add_items(self, items):
            await self._inner.add_items(items)
            assert await self.get_items(len(items)) == items
            if rewrites:
                await self._inner.add_items([await self.pop_item()])

    shop = Shop(client)
    shop.wrap = Checking
    await shop.complete("ask")
    await shop.approve_all()
    assert shop.mails == 1 and len(await shop.session.get_items()) == 4


async def test_a_newer_question_withdraws_an_approval(client):
    shop = Shop(client)
    await shop.complete("first")
    await shop.complete("second")
    with pytest.raises(NotFound, match="not pending"):
        await shop.complete("c1")
    assert await shop.pending() == ["c2"]
    await shop.session.add_items([{"role": "user", "content": "Never mind"}])
    async with shop.held() as held:
        assert await shop.pending() == [] and await load_paused(held, shop.agent) is None
    assert shop.mails == 0


@pytest.mark.parametrize("is_approved", [True, False])
async def test_a_stopped_approval_can_be_decided_again(client, is_approved):
    shop = Shop(client)
    await shop.complete("ask")
    job = await shop.stalled_job("c1", "after the tool")
    await shop.replies.reply("c1").stop()
    await crash(job)
    assert await shop.pending() == ["c1"]
    if is_approved:
        await shop.approve_all()
    else:
        await shop.replies.reply("reject").start()
        async with shop.replies.reply("reject") as reply, shop.held() as held:
            await resume_reply(reply, held, shop.agent, {"c1": False})
    (output,) = [item["output"] for item in await shop.session.get_items() if "output" in item]
    assert ("may have been executed" in output) != is_approved and await shop.pending() == []


async def test_an_approval_leaves_the_reply_to_a_newer_question_open(client):
    shop = Shop(client)
    await shop.complete("ask")
    await shop.replies.reply("newer").start()
    await shop.approve_all()
    assert (await shop.replies.reply("newer").read()).status == "open" and shop.mails == 0


async def test_a_double_click_starts_one_reply(client):
    shop = Shop(client)
    await shop.complete("ask")
    keys = [f"{shop.user}/{click}" for click in range(3)]
    replies = await asyncio.gather(*(decide(shop.session, {"c1": True}, keys=[Put(key, "job")]) for key in keys))
    (id,) = {each.id for each in replies}
    assert [await client.get(key) for key in keys].count(None) == 2
    assert await decide(shop.session, {"c1": False}) is None and await decide(shop.session, {"c9": True}) is None
    await shop.job(id)
    assert await decide(shop.session, {"c1": True}) is None and shop.mails == 1


async def test_a_question_before_any_request_of_a_decision_is_answered(client):
    async def has_raced(client, place):
        shop, requests, send = Shop(client), count(), client._transport.send
        await shop.complete("ask")

        async def send_after_question(step):
            if next(requests) == place:
                await shop.replies.reply("newer").start(append=["Never mind"])
            return await send(step)

        with patch.object(client._transport, "send", send_after_question):
            reply = await decide(shop.session, {"c1": True})
        if next(requests) <= place:
            return False
        assert reply is None and (await shop.replies.current_reply()).id == "newer" and await shop.pending() == []
        return True

    place = 0
    while await has_raced(client, place):
        place += 1
    assert place > 3


@pytest.mark.parametrize("crashes", [False, True])
async def test_clicks_on_other_calls_join_the_open_reply(client, crashes):
    shop = Shop(client)
    refunds = [function_call("refund", {"order": id}, call_id=id) for id in ("c1", "c2", "c3")]
    shop.agent.model = model = ScriptedModel([refunds, [assistant_message("Done.")]])
    await shop.complete("ask")
    reply = await decide(shop.session, {"c1": True}, reason="a regular customer")
    assert (await decide(shop.session, {"c2": False}, reason="too late")).id == reply.id
    job = await shop.stalled_job(reply.id, "after the tool")
    assert (await decide(shop.session, {"c3": True})).id == reply.id
    if crashes:
        await crash(job)
        job = shop.job(reply.id)
    shop.may_continue.set()
    await job
    assert (await reply.read()).text == "Done." and shop.mails == 2 + crashes
    assert [str(model.calls[-1].input).count(each) for each in ("a regular customer", "too late")] == [1, 1]


async def test_a_decision_supersedes_a_dead_job_that_has_asked_for_it(client, monkeypatch):
    monkeypatch.setattr("raftd._adapters.replies.ENDING_SECONDS", 0.01)
    shop = Shop(client)
    await crash(await shop.stalled_job("ask", "after the run"))
    await shop.approve_all()
    assert shop.mails == 1


async def test_a_pending_call_is_not_reported_as_decided_during_another_reply(client, monkeypatch):
    monkeypatch.setattr("raftd._adapters.replies.ENDING_SECONDS", 0.01)
    shop = Shop(client)
    await shop.complete("ask")
    other = await shop.replies.resume("c0")
    with pytest.raises(Conflict, match="c0 is still open"):
        await shop.approve_all()
    await other.stop()
    await shop.approve_all()
    assert shop.mails == 1


async def test_resume_does_not_take_a_queued_decision_for_a_question(client, monkeypatch):
    monkeypatch.setattr("raftd._adapters.replies.ENDING_SECONDS", 0.01)
    shop = Shop(client)
    await shop.complete("ask")
    await decide(shop.session, {"c1": True})
    with pytest.raises(Conflict, match="is still open"):
        await shop.replies.resume("c0", wait=0.01)


async def test_a_question_that_the_job_gets_withdraws_a_decision(client, monkeypatch):
    monkeypatch.setattr("raftd._adapters.replies.ENDING_SECONDS", 0.01)
    shop = Shop(client)
    await shop.complete("ask")
    shop.agent.model = ScriptedModel([[assistant_message("Hello.")]])
    job = await shop.stalled_job("ask again", "after the run")
    assert await shop.pending() == [] and await shop.replies.resume("c1") is None
    await crash(job)


async def test_a_stopped_decision_is_deleted_with_the_conversation(client):
    shop = Shop(client)
    await shop.complete("ask")
    reply = await decide(shop.session, {"c1": True})
    await crash(await shop.stalled_job(reply.id, "after the tool"))
    await reply.stop()
    assert [name async for name in client.sessions(shop.session.name)] == [shop.session.name]
    await shop.session.clear_session()
    assert await client.delete_sessions(shop.session.name) == 0


async def test_calls_are_decided_one_by_one(client):
    shop = Shop(client)
    shop.agent.tools.append(function_tool(lambda: "found", name_override="look_up"))
    refunds = [function_call("refund", {"order": id}, call_id=id) for id in ("c1", "c2", "c3")]
    steps = [
        [function_call("look_up", {}, call_id="free"), *refunds[:2]],
        refunds[2:],
        [assistant_message("Done.")],
    ]
    shop.agent.model = ScriptedModel(steps)
    for id, pending in [("ask", ["c1", "c2"]), ("c2", ["c1"]), ("c1", ["c3"]), ("c3", [])]:
        await shop.complete(id)
        assert await shop.pending() == pending
    ids = sorted(item["call_id"] for item in await shop.session.get_items() if "call_id" in item)
    assert ids == sorted(["c1", "c2", "c3", "free"] * 2) and shop.mails == 3


async def test_a_rerun_restores_a_paused_run_that_was_not_saved(client):
    shop = Shop(client)
    await crash(await shop.stalled_job("ask", "after the run"))
    await client.session(f"{shop.session.name}/@raftd/paused").delete()
    await shop.job("ask")
    await shop.approve_all()
    assert shop.mails == 1 and [item.get("role") for item in await shop.session.get_items()].count("user") == 1


@pytest.mark.nightly(job="replies")
async def test_a_large_run_is_stored_and_erased_with_its_user(client):
    shop, neighbour = Shop(client), Shop(client)
    await neighbour.complete("ask")
    context = {"notes": "é" * 2_000_000}
    state = (await Runner.run(shop.agent, "Refund it", session=shop.session, context=context)).to_state()
    await save_paused(shop.session, state)
    info = await client.session(f"{shop.session.name}/@raftd/paused").info()
    assert info.size > 8 * 2**20 and info.ttl == 600
    user = RaftdSession.user(client, shop.user)
    await user.set_title(shop.session.session_id, "Refund")
    assert [each.title for each in (await user.conversations()).conversations] == ["Refund"]
    async with shop.held() as held:
        loaded = await load_paused(held, shop.agent)
        loaded.reject(*loaded.get_interruptions())
        result = await Runner.run(shop.agent, loaded, session=held)
    assert result.context_wrapper.context == context and shop.mails == 0
    await user.delete()
    with pytest.raises(SessionChanged):
        await save_paused(shop.session, state)
    assert await client.delete_sessions(f"openai/{shop.user}") == 0 and await neighbour.pending() == ["c1"]


async def test_the_run_of_an_encrypted_session_is_encrypted(client):
    shop, key = Shop(client), Fernet.generate_key().decode()
    shop.replies = shop.session.replies(cipher=Fernet(key))
    shop.wrap = lambda held: EncryptedSession(held.session_id, held, key)
    await shop.complete("ask")
    assert "secret" not in str(await client.session(f"{shop.session.name}/@raftd/paused").read())
    with pytest.raises(TypeError, match="not EncryptedSession"):
        await load_paused(shop.wrap(shop.session), shop.agent)
    await shop.complete("c1")
    assert shop.mails == 1 and "secret" not in str(await shop.session.get_items())
