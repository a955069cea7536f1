"""Random operations on files, each with a fault at a random request, beside the frameworks' in-memory stores.

Results and the stored state must be those of some order of the operations, and each heap must belong to a file."""

import asyncio
from collections import Counter
from contextlib import suppress
from contextvars import Context
from functools import partial
from itertools import count, product
from math import inf
from uuid import uuid4

import pytest
from raftd import AsyncClient, Conflict, LeaseLost, RaftdError, ReplyEnded, Unavailable
from raftd._adapters.conversations.run import framework_run
from raftd._core.refusals import refusal
from raftd._http.messages import Answer
from raftd._leases.requests import release
from raftd.langgraph import thread_replies
from replies import LONG

from .file_subjects import FLAGS, LARGE, NAMES, SUBJECTS, USERS, contents, heaps, upload_keys

FULL = Answer(507, body=b'{"error": "the disk is full", "code": "quota_exceeded"}')
FAILED = object()


class Killed(BaseException):
    """The worker's process has ended."""


ERRORS = {"kill": Killed, "outage": Unavailable, "full": RaftdError, "expiry": Conflict}
STALE = ["stop", "stall"]
ENDINGS = [*STALE, "finish"]
"""Faults that end the run in which the operation has begun. The next run then does the rival operation."""


class AgentRun:
    """A reply's run with one tool, which outlives it like a blocking one."""

    def __init__(self, client):
        self.client = client
        self.reply = thread_replies(client, "thread").reply(uuid4().hex, lease_ttl=LONG)
        self.may_finish = asyncio.Event()

    async def call(self, tool):
        async def job():
            with suppress(ReplyEnded, LeaseLost):
                lock = self.client.lease("run", ttl=LONG)
                async with self.reply, lock as self.lease, framework_run(self.reply, self.lease, 0):
                    started.set_result(asyncio.create_task(tool()))
                    await self.may_finish.wait()

        started = asyncio.Future()
        await self.reply.start()
        self.job = asyncio.create_task(job())
        try:
            return await (await started)
        finally:
            await self.end("finish")

    async def end(self, ending):
        if ending == "stop":
            await self.reply.stop()
        elif ending == "stall":
            # The lease expires, and its holder has not noticed yet.
            await self.client._transport.call(release(self.lease.name, self.lease.token, inf))
        else:
            self.may_finish.set()
            await self.job


class Model:
    def __init__(self, subject, random, cluster, faulty, client):
        self.subject = subject
        self.random = random
        self.cluster = cluster
        self.client = client
        self.faulty = faulty
        self.worker = subject.open(faulty)
        self.other = subject.open(client)
        self.reference = subject.reference()
        self.injected = Counter()

    def operation(self, **place):
        subject = self.subject
        save = partial(subject.save, **place, data=contents(self.random))
        special = subject.special_operation(self.random, **place)
        return self.random.choice(
            [save, save, special, partial(subject.load, **place), partial(subject.delete, **place)]
        )

    async def random_step(self):
        place = {"user": self.random.choice(USERS), "name": self.random.choice(NAMES)}
        operation, rival = self.operation(**place), self.operation(**place)
        faults = ["kill", "outage", "full", "race", "race", "sweep", "expiry", *ENDINGS] * 5
        fault = self.random.choice(faults + ["leader"] * (len(self.cluster.nodes) > 1))
        await self.step(operation, rival, fault, self.random.randrange(self.random.choice([3, 10])))

    async def step(self, operation, rival=None, fault=None, position=0):
        """The fault begins after `position` requests. In a race, another worker then runs `rival`."""
        rivals = []
        send = self.faulty._transport.call
        self.faulty._transport.call = self.with_fault(send, fault, position, rival, rivals)
        result = FAILED
        self.run = AgentRun(self.client)
        self.successors_state = None
        with suppress(LeaseLost if fault in STALE else ERRORS.get(fault, ())):
            tool = partial(operation, self.worker)
            result = await (self.run.call(tool) if fault in ENDINGS else tool())
        self.faulty._transport.call = send
        if result is FAILED and fault == "kill":
            self.worker = self.subject.open(self.faulty)
            orders = [[], [(operation, FAILED)]]
        elif result is FAILED and fault in STALE:
            orders = [rivals]
        else:
            # A failure and its retry count as one operation.
            done = (operation, await operation(self.worker) if result is FAILED else result)
            orders = [[done, *rivals], [*rivals, done]]
        state = await self.check_orders(orders, fault)
        if fault in STALE and rivals:
            assert state == self.successors_state, f"after a {fault}, the run has changed its successor's files"
        if fault in ("kill", "outage"):
            await self.expire_uploads()
            await self.subject.save(self.other, "eve", "next", LARGE)
            await self.subject.delete(self.other, "eve", "next")
        assert len(await heaps(self.client)) == self.subject.heap_count(state), fault
        assert await upload_keys(self.client) == [], fault
        if stopped := [node for node in self.cluster.nodes if not node.is_running]:
            await asyncio.to_thread(self.cluster.start, stopped)

    def with_fault(self, send, fault, remaining, rival, rivals):
        async def call(call, *arguments):
            nonlocal remaining
            remaining -= 1
            if remaining == -1:
                self.injected[fault] += 1
                match fault:
                    case "race":
                        rivals.append((rival, await rival(self.other)))
                    case "stop" | "stall" | "finish":
                        await self.run.end(fault)
                        rivals.append((rival, await asyncio.create_task(rival(self.other), context=Context())))
                        self.successors_state = await self.subject.state(self.other)
                    case "sweep":
                        await self.subject.sweep(self.other)
                    case "expiry":
                        await self.expire_uploads()
                        await self.subject.sweep(self.other)
                    case "leader":
                        asyncio.get_running_loop().call_later(0.001, self.cluster.wait_leader().kill)
                        return (await asyncio.gather(send(call), asyncio.sleep(0.002)))[0]
                    case "outage" if self.random.random() < 0.7:
                        with suppress(RaftdError):
                            await send(call)
            if remaining < 0 and fault in ("kill", "outage"):
                raise Killed if fault == "kill" else Unavailable("no response", outcome_unknown=True)
            if remaining < 0 and fault == "full" and (call.request.method == "PUT" or b'{"put"' in call.request.body):
                if call.accepts(FULL):
                    return call.read(FULL)
                raise refusal(call.request, FULL, False)
            return await send(call, *arguments)

        return call

    async def check_orders(self, orders, fault):
        state = await self.subject.state(self.random.choice([self.worker, self.other]))
        for order in orders:
            reference = self.subject.copy(self.reference)
            agreements = [result in (await operation(reference), FAILED) for operation, result in order]
            if all(agreements) and await self.subject.state(reference) == state:
                self.reference = reference
                return state
        pytest.fail(f"after the fault {fault!r}, no order explains the results and the state")

    async def expire_uploads(self):
        for key in await upload_keys(self.client):
            if key.endswith("/open"):
                await self.client.delete(key)


@pytest.mark.parametrize("kind", SUBJECTS)
@pytest.mark.parametrize(("nodes", "steps"), [pytest.param(1, 25, marks=pytest.mark.ci), (3, 400)])
async def test_files_agree_with_the_store_in_memory(kind, nodes, steps, started_cluster, random):
    cluster = started_cluster(*FLAGS, count=nodes)
    urls = [node.url for node in cluster.nodes]
    async with AsyncClient(*urls, timeout=50) as faulty, AsyncClient(*urls, timeout=50) as client:
        model = Model(SUBJECTS[kind], random, cluster, faulty, client)
        for _ in range(steps):
            await model.random_step()
        print(model.injected)
        others = [each for each in await model.subject.state(model.reference) if each[0] != "ada"]
        await model.subject.erase(client, "ada")
        assert await model.subject.state(model.worker) == others
        assert len(await heaps(client)) == model.subject.heap_count(others)
        assert not [each.key async for each in client.list() if "/ada/" in each.key]
        assert not [each async for each in client.holders()]


@pytest.mark.parametrize("kind", SUBJECTS)
async def test_each_fault_at_each_request(kind, started_cluster, random):
    cluster = started_cluster(*FLAGS, count=1)
    url = cluster.nodes[0].url
    subject = SUBJECTS[kind]
    save, load, delete = (partial(each, user="ada", name="a") for each in (subject.save, subject.load, subject.delete))
    first, second, third = (partial(save, data=random.randbytes(len(LARGE))) for _ in range(3))
    faults = [*((None, fault) for fault in [*ERRORS, "sweep"]), (third, "race"), (delete, "race")]
    faults += [(third, ending) for ending in ENDINGS]
    async with AsyncClient(url, timeout=50) as faulty, AsyncClient(url, timeout=50) as client:
        model = Model(subject, random, cluster, faulty, client)
        for operation, (rival, fault) in product([second, load, delete], faults):
            for position in count():
                await model.step(delete)
                await model.step(first)
                model.worker = subject.open(faulty)
                model.injected.clear()
                await model.step(operation, rival, fault, position)
                if not model.injected:
                    break
