"""Concurrent runs of the Claude Agent SDK on one transcript, without `exclusive`."""

import asyncio
import os
from random import Random
from uuid import uuid4

import claude_agent_sdk as sdk
import pytest
from raftd import Conflict
from raftd.claude_agent import RaftdSessionStore

from . import harness
from .claude_api import count_answers, mock_api

client = harness.client


def new_key():
    return {"project_key": sdk.project_key_for_directory(), "session_id": str(uuid4())}


def entry(role, parent, content):
    return {"type": role, "uuid": str(uuid4()), "parentUuid": parent, "message": {"role": role, "content": content}}


def turn(history, name, has_calls=False):
    """As in the CLI, each result of parallel calls is a child of its call."""
    parent = next((each["uuid"] for each in reversed(history or []) if "uuid" in each), None)
    entries = [entry("user", parent, f"ask {name}")]
    if has_calls:
        for _ in range(2):
            entries.append(entry("assistant", entries[-1]["uuid"], [{"type": "tool_use", "id": uuid4().hex}]))
            entries[-1]["message"]["id"] = name
        for call in entries[2], entries[1]:
            result = {"type": "tool_result", "tool_use_id": call["message"]["content"][0]["id"]}
            entries.append(entry("user", call["uuid"], [result]))
    entries.append(entry("assistant", entries[-1]["uuid"], f"answer {name}"))
    return [*entries, {"type": "last-prompt", "leafUuid": entries[-1]["uuid"]}]


async def texts(client, key):
    messages = await sdk.get_session_messages_from_store(RaftdSessionStore(client), key["session_id"])
    return [each.message["content"] for each in messages if isinstance(each.message["content"], str)]


async def check_drawn_runs(client, seed):
    """Runs load and append in a drawn order, beside readers and new titles. Returns the number of conflicts."""
    random, key = Random(seed), new_key()
    stores = [RaftdSessionStore(client) for _ in range(random.randint(1, 2))]
    accepted, losers = [], []

    async def run(name, steps):
        store = random.choice(stores)
        await steps.get()
        entries = turn(await store.load(key), name, random.random() < 0.5)
        for batch in random.choice([[entries], [[each] for each in entries]]):
            steps.task_done()
            await steps.get()
            try:
                await store.append(key, batch)
                accepted.extend(each["message"]["content"] for each in batch if "message" in each)
            except Conflict:
                losers.append(name)
        steps.task_done()

    queues = [asyncio.Queue() for _ in range(random.randint(1, 3))]
    running = {asyncio.create_task(run(str(name), steps)): steps for name, steps in enumerate(queues)}
    async with asyncio.timeout(100):
        while tasks := [each for each in running if not each.done()]:
            (steps := running[random.choice(tasks)]).put_nowait(None)
            await steps.join()
            if random.random() < 0.3:
                await random.choice(stores).load(key)
            if random.random() < 0.2:
                await random.choice(stores).append(key, [{"type": "custom-title", "customTitle": "Trip"}])
    await asyncio.gather(*running)
    assert await texts(client, key) == [each for each in accepted if isinstance(each, str)], f"seed {seed}"
    assert len(set(losers)) < len(queues), f"seed {seed}: no run has won"
    return len(losers)


@pytest.mark.ci
async def test_the_sdk_reads_each_entry_that_was_accepted(client, seed):
    # Fewer draws may have no conflict.
    draws = max(30, int(os.environ.get("RAFTD_SEEDS", 0)))
    assert sum([await check_drawn_runs(client, seed + each) for each in range(draws)])


async def test_two_runs_in_one_task_conflict_until_the_loser_loads_again(client):
    store, key = RaftdSessionStore(client), new_key()
    await store.append(key, turn([], "first"))
    winner, loser = [turn(await store.load(key), name) for name in ("winner", "loser")]
    await store.append(key, winner)
    with pytest.raises(Conflict, match="another run has continued"):
        await store.append(key, loser)
    await store.append(key, turn(await store.load(key), "again"))
    assert (await texts(client, key))[::2] == ["ask first", "ask winner", "ask again"]


async def test_an_import_keeps_the_branches_of_its_transcript(client):
    store, key = RaftdSessionStore(client), new_key()
    first = turn([], "first")
    for each in first + turn(first, "discarded") + turn(first, "edited"):
        await store.append(key, [each])
    assert (await texts(client, key))[::2] == ["ask first", "ask edited"]


@pytest.mark.extended
async def test_the_cli_loses_no_turn_and_can_resume_at_an_earlier_message(client, claude_home):
    store, key, both_loaded = RaftdSessionStore(client), new_key(), asyncio.Barrier(2)

    async def ask(prompt, model=count_answers, **options):
        """Returns whether the turn was stored."""
        async with mock_api(model) as env:
            options = sdk.ClaudeAgentOptions(session_store=store, env=env, tools=[], **options)
            messages = [each async for each in sdk.query(prompt=prompt, options=options)]
        return not any(isinstance(each, sdk.MirrorErrorMessage) for each in messages)

    async def answer_together(request):
        if request.get("stream") and "remember" in str(request["messages"]):
            await both_loaded.wait()
        return await count_answers(request)

    assert await ask("first", session_id=(id := key["session_id"]))
    answer = (await sdk.get_session_messages_from_store(store, id))[-1].uuid
    stored = await asyncio.gather(*(ask(each, answer_together, resume=id) for each in ("one", "two")))
    assert sorted(stored) == [False, True]
    assert await ask("next", resume=id)
    assert await texts(client, key) == ["first", "one" if stored[0] else "two", "next"]
    assert await ask("edited", resume=id, resume_session_at=answer)
    assert await texts(client, key) == ["first", "edited"]
