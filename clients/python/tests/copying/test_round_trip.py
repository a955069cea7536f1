"""From each framework's own stores into raftd and back, while the copy is killed at random."""

import asyncio
import os
import signal
import traceback

import pytest
from raftd import copy_conversations
from raftd._adapters.copying.journal import Journal

from .applications import Adk, Memory, OpenAI, Threads, opened

STORES = [
    *(pytest.param(each, "sqlite") for each in (Threads, Memory, Adk, OpenAI)),
    *(
        pytest.param(each, "postgres", marks=pytest.mark.debian("postgresql"))
        for each in (Threads, Memory, Adk, OpenAI)
    ),
    pytest.param(OpenAI, "redis", marks=pytest.mark.debian("redis-server")),
]


async def copy(application, source, target, journal):
    async with opened(application, source) as old, opened(application, target) as new:
        return await copy_conversations(old, new, application.ids, journal=journal, concurrency=3)


def is_killed(work, cpu_seconds):
    """Runs it in a process that dies, without any cleanup, so long after it has first changed the journal."""
    if child := os.fork():
        status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        assert status in (0, -signal.SIGPROF)
        return status != 0
    set_base = Journal.set_base

    def arm(*arguments):
        Journal.set_base = set_base
        signal.setitimer(signal.ITIMER_PROF, cpu_seconds)
        set_base(*arguments)

    Journal.set_base = arm
    try:
        asyncio.run(work())
    except BaseException:
        os.write(2, traceback.format_exc().encode())
        os._exit(1)
    os._exit(0)


@pytest.mark.parametrize(("kind", "store"), STORES)
def test_histories_are_equal_after_a_round_trip(kind, store, new_store, urls, random, tmp_path):
    def at(url, action, *arguments):
        async def run():
            async with opened(application, url) as each:
                return await action(each, *arguments)

        return asyncio.run(run())

    def move(source, target, journal):
        nonlocal kills
        before = at(source, application.contents)
        arguments = application, source, target, tmp_path / journal
        for attempt in range(40):
            if not is_killed(lambda: copy(*arguments), random.uniform(0.0001, 0.004 * 1.7**attempt)):
                break
            kills += 1
        assert at(target, application.contents) == before == at(source, application.contents)
        report = asyncio.run(copy(*arguments))
        assert report.unchanged == report.total > 0

    application, kills = kind(), 0
    old, [raftd], new = new_store(store), urls, new_store(store)
    at(old, application.pause)
    for _ in range(2):
        at(old, application.use, random)
        move(old, raftd, "old")

    at(raftd, application.use, random)
    continued = at(raftd, application.contents)
    assert asyncio.run(copy(application, old, raftd, tmp_path / "old")).copied == 0
    assert at(raftd, application.contents) == continued

    move(raftd, old, "old")
    move(raftd, new, "new")
    for url in (raftd, new):
        at(url, application.approve)
    print(kills, "kills")
    assert kills
