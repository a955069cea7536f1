"""A person approves a refund. The worker is killed just after the payment, and its successor does not pay again.

    pip install './clients/python[openai-agents]'
    python examples/refund.py http://127.0.0.1:8001 http://127.0.0.1:8002 http://127.0.0.1:8003

raftd cannot know whether a dead worker's tool has run, so the successor runs it again. The id of the call stays the
same, and the payment service takes it as an idempotency key. The model is scripted, so this needs no API key.
"""

import asyncio
import os
import signal
import sys
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, HTTPServer
from multiprocessing import get_context
from threading import Thread
from typing import Any
from uuid import uuid4

from agents import Agent, function_tool, set_tracing_disabled
from agents.testing import ModelCall, ModelStep, ScriptedModel, assistant_message, function_call
from agents.tool_context import ToolContext
from raftd import AsyncClient
from raftd.openai_agents import RaftdSession, decide, pending_approvals, stream_reply

set_tracing_disabled(True)
requests: list[str] = []
refunds: dict[str, str] = {}


class Payments(BaseHTTPRequestHandler):
    """Stands in for the payment provider, which executes each key once."""

    def do_POST(self) -> None:
        key, order = self.headers["Idempotency-Key"], self.path.removeprefix("/refunds/")
        print(
            f"payments: {order} was refunded already" if key in refunds else f"payments: refunded {order}", flush=True
        )
        requests.append(key)
        refunds.setdefault(key, order)
        self.send_response_only(200)
        self.end_headers()


def shop_agent(chat: str, payments_port: int, is_doomed: bool = False) -> Agent[Any]:
    def pay(order: str, key: str) -> int:
        connection = HTTPConnection("127.0.0.1", payments_port, timeout=30)
        connection.request("POST", f"/refunds/{order}", headers={"Idempotency-Key": key})
        return connection.getresponse().status

    @function_tool(needs_approval=True)
    async def refund(context: ToolContext[Any], order: str) -> str:
        status = await asyncio.to_thread(pay, order, f"{chat}/{context.tool_call_id}")
        if is_doomed:
            os.kill(os.getpid(), signal.SIGKILL)
        return "refunded" if status == 200 else "failed"

    def respond(call: ModelCall) -> ModelStep:
        if call.input[-1].get("type") == "function_call_output":
            return ModelStep(output=[assistant_message("Your money is on its way.")])
        return ModelStep(output=[function_call("refund", {"order": "A-17"}, call_id=uuid4().hex)])

    return Agent(name="shop", tools=[refund], model=ScriptedModel([ModelStep.respond(respond)]))


async def run_job(urls: list[str], chat: str, reply_id: str, payments_port: int, is_doomed: bool) -> None:
    """The job. Any worker may run it, any number of times."""
    ttl = 3 if is_doomed else 15  # the successor waits this long
    async with AsyncClient(*urls) as client:
        session = RaftdSession(client, chat)
        async with session.replies().reply(reply_id, lease_ttl=ttl) as reply, session.exclusive(lease_ttl=ttl) as held:
            await stream_reply(reply, held, shop_agent(chat, payments_port, is_doomed))


def doomed_worker(urls: list[str], chat: str, reply_id: str, payments_port: int) -> None:
    asyncio.run(run_job(urls, chat, reply_id, payments_port, is_doomed=True))


async def main(urls: list[str], payments_port: int) -> None:
    user = uuid4().hex
    chat = f"{user}/chat"
    async with AsyncClient(*urls) as client:
        session = RaftdSession(client, chat, ttl=3600)
        await session.replies().reply("question-1").start(append=["Refund order A-17."])
        await run_job(urls, chat, "question-1", payments_port, is_doomed=False)

        # Later, in any process.
        (approval,) = await pending_approvals(client, user)
        print(f"pending: {approval.tool} {approval.arguments}", flush=True)
        reply = await decide(session, {approval.call_id: True})
        assert reply, "the call is no longer pending"

        job = (urls, chat, reply.id, payments_port)
        worker = get_context("spawn").Process(target=doomed_worker, args=job)
        worker.start()
        await asyncio.to_thread(worker.join)
        print("worker 1 was killed" if worker.exitcode == -signal.SIGKILL else "worker 1 has failed", flush=True)
        await run_job(*job, is_doomed=False)
        print(f"worker 2: {(await reply.read()).text}")
        pending = await pending_approvals(client, user)
        print(f"{len(requests)} requests, {len(refunds)} refund, {len(pending)} approvals pending")


if __name__ == "__main__":
    with HTTPServer(("127.0.0.1", 0), Payments) as payments:
        Thread(target=payments.serve_forever, daemon=True).start()
        asyncio.run(main(sys.argv[1:] or ["http://127.0.0.1:8001"], payments.server_port))
