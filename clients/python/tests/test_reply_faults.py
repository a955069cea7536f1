"""Two tabs per chat ask, edit and stop at random, while models fail and workers and leaders are killed."""

import asyncio
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from random import Random
from typing import Any
from uuid import uuid4

import pytest
from raftd import AsyncClient, AsyncSession, Put, SessionChanged
from replies import LONG, shown
from reply_worker import WORDS
from testbed import children
from testbed.cluster import Cluster

CHATS = 3


@dataclass
class Question:
    chat: AsyncSession
    will_fail: bool
    keeps_partial: bool
    readers: list[asyncio.Task[tuple[list[Any], dict[str, Any]]]]
    stops: list[bool] = field(default_factory=list)
    """What each stop has returned."""


class Run:
    def __init__(self, client: AsyncClient, random: Random):
        self.client = client
        self.random = random
        self.prefix = f"{uuid4()}/"
        self.chats = [client.session(f"{self.prefix}chat-{number}") for number in range(CHATS)]
        self.questions: dict[str, Question] = {}
        self.edited: set[str] = set()
        """The questions that an edit has removed."""
        self.is_over = False

    async def use_tab(self, chat: AsyncSession, random: Random) -> None:
        while not self.is_over:
            seen = await chat.read(empty_if_absent=True)
            check_order([(entry.id, entry.data) for entry in seen.entries])
            asked = [entry for entry in seen.entries if entry.data["role"] == "user"]
            action = random.choice(["ask", "ask", "edit", "stop", "wait", "wait"])
            if action in ("ask", "edit"):
                edited = asked[-random.randint(1, 2) :] if action == "edit" else []
                revision = seen.revision if edited or random.random() < 0.5 else None
                with suppress(SessionChanged):
                    await self.ask(chat, random, edited[0].index if edited else None, revision)
                    self.edited.update(entry.data["reply"] for entry in edited)
            elif (reply := await chat.current_reply()) and (question := self.questions.get(reply.id)):
                if action == "stop":
                    question.stops.append(await reply.stop("user"))
                else:
                    question.readers.append(asyncio.create_task(shown(reply)))
            await asyncio.sleep(random.expovariate(2))

    async def ask(self, chat: AsyncSession, random: Random, truncate: int | None, revision: int | None) -> None:
        reply = chat.reply(f"r{random.getrandbits(48)}")
        question = Question(chat, random.random() < 0.2, random.random() < 0.5, [])
        await reply.start(
            append=[{"role": "user", "reply": reply.id}],
            truncate=truncate,
            keys=[Put(f"{self.prefix}{chat.name} {reply.id}", "fails" if question.will_fail else "answers")],
            if_revision=revision,
            keep_partial=question.keeps_partial,
            timeout=LONG,
        )
        question.readers.append(asyncio.create_task(shown(reply, duration=random.choice([0.1, LONG]))))
        self.questions[reply.id] = question

    async def judge(self) -> Counter[str]:
        """Returns how many replies have ended with each status."""
        ends = {id: await asyncio.gather(*question.readers) for id, question in self.questions.items()}
        entries = [entry for chat in self.chats for entry in (await chat.read(empty_if_absent=True)).entries]
        check_order([(entry.id, entry.data) for entry in entries])
        asked = [entry.data["reply"] for entry in entries if entry.data["role"] == "user"]
        assert sorted(asked) == sorted(self.questions.keys() - self.edited)
        answers = {entry.id: entry.data for entry in entries}
        statuses: Counter[str] = Counter()
        for id, question in self.questions.items():
            outcome = await question.chat.reply(id).read()
            statuses[outcome.status] += 1
            for parts, end in ends[id]:
                assert ("".join(parts), end) == (outcome.text, {"status": outcome.status, "reason": outcome.reason})
            words = outcome.text.split()
            assert words == [f"{id}/{words[0].split('/')[1]}/{number}" for number in range(len(words))]
            assert set(question.stops) == ({True} if outcome.status == "stopped" else set(question.stops) - {True})
            assert outcome.status in ("stopped", "superseded", "failed" if question.will_fail else "complete")
            assert outcome.status != "complete" or len(words) == WORDS
            is_stored = id not in self.edited and (outcome.status == "complete" or question.keeps_partial)
            assert (id in answers) == is_stored, (id, outcome)
            if is_stored:
                assert (answers[id]["content"], answers[id].get("status", "complete")) == (outcome.text, outcome.status)
        return statuses


def check_order(entries: list[tuple[str | None, Any]]) -> None:
    """An answer directly follows its own question."""
    for place, (id, data) in enumerate(entries):
        assert data["role"] == "user" or (place and entries[place - 1][1].get("reply") == id), entries


@contextmanager
def workers(command: list[str]) -> Iterator[list[subprocess.Popen[Any]]]:
    started = [children.start(command) for _ in range(2)]
    try:
        yield started
    finally:
        for worker in started:
            children.kill(worker)


@pytest.mark.parametrize(
    "rounds", [pytest.param(1, marks=pytest.mark.extended), pytest.param(20, marks=pytest.mark.nightly(job="replies"))]
)
async def test_each_question_has_at_most_one_answer(
    cluster: Cluster, urls: list[str], random: Random, rounds: int
) -> None:
    async with AsyncClient(*urls, timeout=50) as client:
        run = Run(client, random)
        command = [sys.executable, str(Path(__file__).with_name("reply_worker.py")), run.prefix, *urls]
        with workers(command) as started:
            async with asyncio.TaskGroup() as tabs:
                for chat in run.chats * 2:
                    tabs.create_task(run.use_tab(chat, Random(random.random())))
                for fault in ["worker", "leader", "worker"] * rounds:
                    # On a busy machine, workers would otherwise be killed faster than they start.
                    async with asyncio.timeout(LONG):
                        while not any([await client.get(f"ready/{worker.pid}") for worker in started]):
                            await asyncio.sleep(0.1)
                    await asyncio.sleep(random.uniform(0.3, 1.0))
                    assert [worker.poll() for worker in started] == [None, None]
                    if fault == "worker":
                        children.kill(started.pop(random.randrange(2)))
                        started.append(children.start(command))
                    else:
                        leader = await asyncio.to_thread(cluster.wait_leader)
                        leader.kill()
                        await asyncio.to_thread(cluster.wait_leader)
                        # Not in another thread: a node ends with the thread that started it.
                        leader.start()
                        await asyncio.to_thread(cluster.wait_ready, [leader], 60)
                run.is_over = True
            statuses = await run.judge()
        print(dict(statuses))
        assert rounds == 1 or statuses.keys() == {"complete", "stopped", "superseded", "failed"}
