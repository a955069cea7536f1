"""Two workers share a conversation. The first is killed while it waits for the model, and the second continues.

    pip install './clients/python[openai-agents]'
    python examples/conversation.py http://127.0.0.1:8001 http://127.0.0.1:8002 http://127.0.0.1:8003

The model is scripted, so this needs no API key.
"""

import asyncio
import sys
from multiprocessing import get_context
from multiprocessing.synchronize import Event
from uuid import uuid4

from agents import Agent, RunConfig, Runner
from agents.testing import ModelCall, ModelStep, ScriptedModel, assistant_message
from raftd import AsyncClient
from raftd.openai_agents import RaftdSession

SCRIPT = {
    "How is the weather in Oslo?": "It is snowing.",
    "And tomorrow?": "Clear and cold.",
    "What should I pack?": "A warm coat.",
}
NO_TRACING = RunConfig(tracing_disabled=True)


async def converse(worker: str, urls: list[str], chat: str, stalled: Event | None) -> None:
    """Answers the questions that are still open. With `stalled`, the model never answers the second."""

    async def respond(call: ModelCall) -> ModelStep:
        question = call.input[-1]["content"]
        if stalled is not None and len(call.input) > 1:
            print(f"{worker}: {question} ...", flush=True)
            stalled.set()
            await asyncio.Event().wait()
        return ModelStep(output=[assistant_message(SCRIPT[question], item_id=uuid4().hex)])

    agent = Agent(name="assistant", model=ScriptedModel([ModelStep.respond(respond)] * len(SCRIPT)))
    # The second worker waits here until the lease of the first has expired.
    async with AsyncClient(*urls) as client, RaftdSession(client, chat, ttl=3600).exclusive(lease_ttl=5) as session:
        history = await session.get_items()
        print(f"{worker} holds the conversation, which has {len(history)} items", flush=True)
        # The runner stores a question before it calls the model, so the last one may lack its answer.
        is_asked = len(history) % 2 == 1
        for question in list(SCRIPT)[len(history) // 2 :]:
            result = await Runner.run(agent, [] if is_asked else question, session=session, run_config=NO_TRACING)
            is_asked = False
            print(f"{worker}: {question} {result.final_output}", flush=True)
        print(f"{worker} is done, and the conversation has {len(await session.get_items())} items", flush=True)


def work(worker: str, urls: list[str], chat: str, stalled: Event | None = None) -> None:
    asyncio.run(converse(worker, urls, chat, stalled))


def main(urls: list[str]) -> int:
    chat = f"example-{uuid4().hex[:8]}"
    processes = get_context("spawn")
    stalled = processes.Event()
    first = processes.Process(target=work, args=("worker 1", urls, chat, stalled), daemon=True)
    second = processes.Process(target=work, args=("worker 2", urls, chat), daemon=True)
    first.start()
    while not stalled.wait(0.1):
        if not first.is_alive():
            return 1
    second.start()
    first.kill()
    print("worker 1 was killed", flush=True)
    second.join()
    return 1 if second.exitcode else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]) if sys.argv[1:] else __doc__)
