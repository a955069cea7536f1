"""The SessionStore for the Claude Agent SDK."""

import asyncio
import os
from itertools import pairwise
from math import inf
from uuid import uuid4

import claude_agent_sdk as sdk
import pytest
from claude_agent_sdk.testing import run_session_store_conformance
from raftd import AsyncClient, InvalidRequest, LeaseHeld, LeaseLost, SessionChanged, Unavailable
from raftd.claude_agent import RaftdSessionStore
from testbed.proxy import HTTPProxy
from transcripts import hard_values
from virtual import hastened

from . import harness
from .claude_api import count_answers, mock_api
from .harness import killing_leaders, revoke

client = harness.client


@pytest.fixture
def key():
    return {"project_key": str(uuid4()), "session_id": str(uuid4())}


def entry(uuid=None, **members):
    return {"type": "user", **members} | ({} if uuid is None else {"uuid": str(uuid)})


def log_of(client, key):
    return client.session(f"claude/{key['project_key']}/{key['session_id']}/")


async def summary(store, key):
    return next((each["data"] for each in await store.list_session_summaries(key["project_key"])), None)


@pytest.mark.ci
async def test_conformance(client):
    await run_session_store_conformance(lambda: RaftdSessionStore(client, prefix=f"{uuid4()}/"))


async def test_conformance_while_leaders_are_killed(client, cluster, random):
    async with client.lease("conformance", ttl=600) as lease, killing_leaders(cluster, random) as killed:
        while len(killed) < 4:
            await run_session_store_conformance(lambda: RaftdSessionStore(client, prefix=f"{uuid4()}/"))
            await run_session_store_conformance(
                lambda: RaftdSessionStore(client, prefix=f"{uuid4()}:", ttl=600, lease=lambda _: lease)
            )


async def test_writers_store_each_entry_once_while_leaders_are_killed(client, cluster, random, key):
    async def write(writer):
        store, number = RaftdSessionStore(client), 0
        while len(killed) < 3:
            await store.append(key, [entry(number, customTitle=str(number)), entry(writer=writer, number=number)])
            number += 1
        return number

    async with killing_leaders(cluster, random) as killed:
        counts = await asyncio.gather(*map(write, range(3)))
    entries = await RaftdSessionStore(client).load(key)
    assert [int(each["uuid"]) for each in entries if "uuid" in each] == list(range(max(counts)))
    for writer, count in enumerate(counts):
        assert [each["number"] for each in entries if each.get("writer") == writer] == list(range(count))
    assert await summary(RaftdSessionStore(client), key) == sdk.fold_session_summary(None, key, entries)["data"]


@pytest.mark.parametrize(("size", "staged_parts"), [(3, 0), (2500, 3)])
def test_a_retried_batch_is_stored_once_even_without_uuids(node, key, size, staged_parts):
    batch = [entry(number if number % 2 else None, number=number) for number in range(size)]

    async def main():
        async with hastened(AsyncClient(proxy.url)) as client:
            store = RaftdSessionStore(client)
            proxy.to_pass, proxy.to_lose = staged_parts, inf
            with pytest.raises(Unavailable):
                await store.append(key, batch)
            proxy.to_lose = 0
            assert await log_of(client, key).info()
            await store.append(key, batch)
            assert await store.load(key) == batch
            await store.append(key, batch)
            assert await store.load(key) == batch + batch[::2]

    with HTTPProxy(node.client_port) as proxy:
        asyncio.run(main())


async def test_a_cancelled_append_can_be_retried(client, key, random):
    store, expected = RaftdSessionStore(client), []
    for number in range(50):
        batch = [entry(number), entry(number=number)]
        task = asyncio.create_task(store.append(key, batch))
        await asyncio.sleep(random.uniform(0, 0.004))
        if task.cancel():
            await asyncio.wait([task])
        if task.cancelled():
            await store.append(key, batch)
        expected += batch
    assert await store.load(key) == expected


async def test_concurrent_appends_keep_their_order(client, key):
    store, entries = RaftdSessionStore(client), [entry(number) for number in range(30)]
    await asyncio.gather(*(store.append(key, [each]) for each in entries))
    assert await store.load(key) == entries


async def test_hard_values_come_back_equal_from_one_batch(client, key):
    entries = [entry(name, value=value) for name, value in hard_values().items()]
    entries += [entry("\ud83d", customTitle="cut \ud83d\0"), entry("u" * 513), entry(""), {"type": "x", "uuid": 7}]
    await RaftdSessionStore(client).append(key, entries)
    is_equal = await RaftdSessionStore(client).load(key) == entries
    assert is_equal
    assert (await summary(RaftdSessionStore(client), key))["custom_title"] == "cut \ud83d\0"


async def test_50_000_entries(client, key):
    entries = [entry(uuid4(), message={"content": f"turn {number}"}) for number in range(50_000)]
    await RaftdSessionStore(client).append(key, entries[:-1])
    await RaftdSessionStore(client).append(key, [entries[0], entries[-1]])
    is_equal = await RaftdSessionStore(client).load(key) == entries
    assert is_equal


@pytest.mark.parametrize("before", [0, 2, 1500])
async def test_an_entry_over_the_limit_fails_its_whole_batch(client, key, before):
    store = RaftdSessionStore(client)
    with pytest.raises(InvalidRequest, match="max-append-size"):
        await store.append(key, [*map(entry, range(before)), entry(text="x" * 9_000_000)])
    assert await store.load(key) is None


async def test_a_missing_summary_is_rebuilt(client, key):
    store, log = RaftdSessionStore(client), log_of(client, key)
    await store.append(key, [entry(0, customTitle="Trip")])
    await log.write(append=[entry(gitBranch="main")], set={"summary_ts": "{}"}, unset="summary")
    assert await summary(store, key) is None
    await store.append(key, [entry(1)])
    assert await summary(store, key) == {"is_sidechain": False, "custom_title": "Trip", "git_branch": "main"}
    assert list((await log.info()).state) == ["summary"]
    await store.append(key, [entry(2, customTitle="x" * 2_000_000)])
    assert await summary(store, key) is None and len(await store.load(key)) == 4


async def test_ids_with_slashes_stay_apart(client):
    store = RaftdSessionStore(client, prefix=f"{uuid4()}/")
    keys = [{"project_key": "a", "session_id": name} for name in ("b", "b/c", "b%2Fc", "")]
    keys += [{"project_key": "a/b", "session_id": "c"}, {"project_key": "a", "session_id": "b", "subpath": "c/é"}]
    for number, key in enumerate(keys):
        await store.append(key, [entry(number)])
    assert sorted(each["session_id"] for each in await store.list_sessions("a")) == ["", "b", "b%2Fc", "b/c"]
    assert await store.list_subkeys(keys[0]) == ["c/é"]
    with pytest.raises(ValueError, match="subpath is empty"):
        await store.delete(keys[0] | {"subpath": ""})
    await store.delete(keys[0])
    assert [await store.load(key) for key in keys] == [None, *([entry(number)] for number in range(1, 5)), None]


@pytest.mark.parametrize("is_recreated", [False, True])
async def test_a_vanished_transcript_is_not_continued(client, key, is_recreated):
    store, other = RaftdSessionStore(client), RaftdSessionStore(client)
    await other.append(key, [entry(0)])
    await store.load(key)
    await other.delete(key)
    present = [entry(1)] if is_recreated else []
    await other.append(key, present)
    for _ in range(2):
        with pytest.raises(SessionChanged):
            await store.append(key, [entry(2)])
    assert (await store.load(key) or []) == present
    await store.append(key, [entry(2)])


async def test_a_vanished_conversation_gets_no_new_subagent(client, key):
    store = RaftdSessionStore(client)
    await store.append(key, [entry(0)])
    await RaftdSessionStore(client).user(key["project_key"]).delete()
    for _ in range(2):
        with pytest.raises(SessionChanged):
            await store.append(key | {"subpath": "subagents/a"}, [entry(1)])
    assert await store.list_subkeys(key) == []


async def test_the_lease_fences_subagents_and_deletion(client, cluster, key):
    store, subagent = RaftdSessionStore(client, ttl=600), key | {"subpath": "subagents/a"}
    for stale in (lambda held: held.append(subagent, [entry(1)]), lambda held: held.delete(key)):
        with pytest.raises(LeaseLost):
            async with store.exclusive(key) as held:
                await held.append(subagent, [entry(0)])
                with pytest.raises(LeaseHeld):
                    await store.exclusive(subagent, wait=0).__aenter__()
                revoke(held.lease, cluster)
                await stale(held)
        assert await store.load(subagent) == [entry(0)]
    assert [info.ttl async for info in client.session_details(log_of(client, key).name)] == [600]


async def ask(store, key):
    option = "resume" if await store.load(key) else "session_id"
    async with mock_api(count_answers) as env:
        options = sdk.ClaudeAgentOptions(session_store=store, env=env, tools=[], **{option: key["session_id"]})
        return [message async for message in sdk.query(prompt="Plan a trip", options=options)]


@pytest.mark.ci
async def test_the_sdk_resumes_lists_and_forks(client, key, claude_home):
    key["project_key"], prefix = sdk.project_key_for_directory(), f"{uuid4()}/"

    async def turn():
        async with RaftdSessionStore(client, prefix=prefix).exclusive(key) as held:
            return (await ask(held, key))[-1].result

    answers = await asyncio.gather(turn(), turn(), turn())
    assert sorted(answers) == [f"I remember {count} answers." for count in range(3)]
    store = RaftdSessionStore(client, prefix=prefix)
    await sdk.fork_session_via_store(store, key["session_id"], title="Fork")
    assert sorted(each.summary for each in await sdk.list_sessions_from_store(store)) == ["Fork", "Plan a trip"]


async def test_a_lost_lease_stops_a_run_although_the_sdk_ignores_the_failed_write(client, cluster, key, claude_home):
    key["project_key"], store = sdk.project_key_for_directory(), RaftdSessionStore(client)
    with pytest.raises(LeaseLost):
        async with store.exclusive(key) as held:
            revoke(held.lease, cluster)
            await ask(held, key)
            await asyncio.Event().wait()
    key["session_id"] = str(uuid4())
    messages = await ask(RaftdSessionStore(client, lease=held.lease.claim), key)
    assert (sdk.MirrorErrorMessage, sdk.ResultMessage) in pairwise(map(type, messages))
    assert await store.list_sessions(key["project_key"]) == []


async def test_a_lost_lease_ends_the_agent_process(client, cluster, key, claude_home):
    async def work_for_ever(_):
        revoke(held.lease, cluster)
        await asyncio.Event().wait()

    async with mock_api(work_for_ever) as env:
        with pytest.raises(LeaseLost):
            async with RaftdSessionStore(client).exclusive(key, lease_ttl=15) as held:
                options = sdk.ClaudeAgentOptions(session_store=held, env=env, tools=[], session_id=key["session_id"])
                async with sdk.ClaudeSDKClient(options) as agent:
                    pid = agent._transport._process.pid
                    await agent.query("Work for ever")
                    async for _ in agent.receive_response():
                        pass
        with pytest.raises(ProcessLookupError):
            os.kill(pid, 0)
