"""Several workers on one queue, and workers whose cluster or token fails."""

import asyncio
import signal
from collections import Counter
from contextlib import AsyncExitStack
from pathlib import Path
from uuid import uuid4

import pytest
from guide import queue_rules
from raftd import AsyncClient, AsyncQueue, Forbidden, Job, Put, RaftdError
from replies import LONG, shown
from secured import Closed
from servers import VERSION, Request, Response, forward, serving
from testbed.cluster import Cluster
from testbed.node import Node
from testbed.programs import Programs

from .support import drained, run_all, until, worker


@pytest.mark.extended
@pytest.mark.parametrize("producers", [1, 20])
async def test_fifty_workers_do_not_compete(client: AsyncClient, queue: AsyncQueue, producers: int) -> None:
    async def entries_for(workers: int) -> int:
        done: asyncio.Queue[None] = asyncio.Queue()

        async def produce() -> None:
            for _ in range(100 // producers):
                await queue.add(None)
                await done.get()

        async with AsyncExitStack() as stack:
            for _ in range(workers):
                own = await stack.enter_async_context(AsyncClient(*client._transport.cluster.urls, timeout=50))
                await stack.enter_async_context(worker(own.queue(queue.name), lambda _: done.put(None), grace=LONG))
            before = await client.put(queue.name, "")
            await asyncio.gather(*(produce() for _ in range(producers)))
            return await client.put(queue.name, "") - before

    # An addition, a claim and an outcome, and sometimes a claim that another worker has overtaken.
    assert await entries_for(50) <= 100 * 4.5


async def test_workers_recover_each_orphan_once(client: AsyncClient, queue: AsyncQueue) -> None:
    root = f"queues/{queue.name}/"
    orphan = '{"token": 1, "lease": "expired", "worker": "dead"}'
    for id in range(50):
        await client.transaction([], [Put(f"{root}jobs/{id}", '{"data":0}'), Put(f"{root}live/running/{id}", orphan)])
    runs = await asyncio.gather(*(run_all(queue) for _ in range(8)))
    assert Counter((job.id, job.attempt) for jobs in runs for job in jobs) == {(str(id), 2): 1 for id in range(50)}


async def test_a_worker_continues_after_its_keys_are_deleted(client: AsyncClient, queue: AsyncQueue) -> None:
    started: asyncio.Queue[Job] = asyncio.Queue()
    async with worker(queue, started.put):
        for _ in range(2):
            await queue.add(None)
            await started.get()
            await until(lambda: drained(queue))
            await client.delete_prefix(f"queues/{queue.name}/")


@pytest.mark.extended
@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGSTOP], ids=["killed", "frozen"])
def test_a_worker_stops_during_an_outage(programs: Programs, tmp_path: Path, fault: signal.Signals) -> None:
    async def main(cluster: Cluster) -> None:
        async def handle(_: Job) -> None:
            cluster.nodes[0].send_signal(fault)
            stop.set()

        stop = asyncio.Event()
        async with asyncio.timeout(LONG), AsyncClient(cluster.nodes[0].url, timeout=5) as client:
            await client.queue("q").add(None)
            await client.queue("q").work(handle, lease_ttl=3, grace=0.5, stop=stop)
            cluster.nodes[0].kill()
            cluster.start()
            assert [job.attempt for job in await run_all(client.queue("q"))] == [2]

    with Cluster.on_free_ports(programs, tmp_path, count=1) as cluster:
        cluster.start()
        asyncio.run(main(cluster))


@pytest.mark.extended
def test_a_worker_continues_in_a_new_cluster(programs: Programs, tmp_path: Path) -> None:
    async def main(cluster: Cluster) -> None:
        started: asyncio.Queue[Job] = asyncio.Queue()
        async with asyncio.timeout(LONG), AsyncClient(cluster.nodes[0].url, timeout=50) as client:
            queue = client.queue("q")
            async with worker(queue, started.put):
                for data in "old", "new":
                    await queue.add(data)
                    assert (await started.get()).data == data
                    await until(lambda: drained(queue))
                    cluster.nodes[0].kill()
                    cluster.nodes[0].wipe()
                    cluster.start()

    with Cluster.on_free_ports(programs, tmp_path, count=1) as cluster:
        cluster.start()
        asyncio.run(main(cluster))


@pytest.mark.extended
def test_a_full_cluster_drains(programs: Programs, tmp_path: Path) -> None:
    async def main(url: str) -> None:
        async with asyncio.timeout(LONG), AsyncClient(url, timeout=50) as client:
            queue = client.queue("q")
            with pytest.raises(RaftdError, match="max-state-size"):
                for _ in range(1000):
                    await queue.add("x" * 20_000)
            for size in 20_000, 1000, 0:
                with pytest.raises(RaftdError, match="max-state-size"):
                    for _ in range(1000):
                        await client.put(uuid4().hex, "x" * size)
            waiting = (await queue.stats()).waiting
            assert len(await run_all(queue)) == waiting > 0
            assert await queue.add(None)

    with Cluster.on_free_ports(programs, tmp_path, ["--max-state-size=2MiB"], count=1) as cluster:
        cluster.start()
        asyncio.run(main(cluster.nodes[0].url))


@pytest.mark.extended
def test_a_cluster_that_replies_have_filled_answers_them(programs: Programs, tmp_path: Path) -> None:
    async def main(url: str) -> None:
        async with asyncio.timeout(LONG), AsyncClient(url, timeout=50) as client:
            queue = client.queue("q")

            async def ask(chat: str, reply_id: str, size: int) -> None:
                job = queue.job({"chat": chat, "padding": "x" * size})
                await client.session(chat).reply(reply_id).start(append=["question"], job=job)

            async def answer(job: Job) -> None:
                async with client.session(job.data["chat"]).reply("r") as reply:
                    await reply.write("answer")

            await ask("first", "r", 0)
            for size in 20_000, 0:
                with pytest.raises(RaftdError, match="max-state-size"):
                    for _ in range(1000):
                        await ask(uuid4().hex, "r", size)
            # A rejected question must not supersede the open reply.
            with pytest.raises(RaftdError, match="max-state-size"):
                await ask("first", "next", 20_000)
            waiting = (await queue.stats()).waiting
            assert len(await run_all(queue, answer, attempts=1)) == waiting > 1
            assert (await queue.stats()).failed == 0
            assert (await client.session("first").reply("r").read()).status == "complete"

    with Cluster.on_free_ports(programs, tmp_path, ["--max-state-size=2MiB"], count=1) as cluster:
        cluster.start()
        asyncio.run(main(cluster.nodes[0].url))


def test_a_queue_works_in_a_held_format_and_across_the_upgrade(programs: Programs, tmp_path: Path) -> None:
    async def main(cluster: Cluster) -> None:
        started: asyncio.Queue[Job] = asyncio.Queue()
        node = cluster.nodes[0]
        async with asyncio.timeout(LONG), AsyncClient(node.url, timeout=50) as client:
            queue = client.queue("q")
            await queue.add("cancelled", id="a")
            assert await queue.cancel("a")
            async with worker(queue, started.put):
                await queue.add("held")
                assert (await started.get()).data == "held"
                await until(lambda: drained(queue))
                node.arguments.remove("--max-format=10")
                cluster.restart(node)
                await queue.add("upgraded")
                assert (await started.get()).data == "upgraded"

    with Cluster.on_free_ports(programs, tmp_path, ["--max-format=10"], count=1) as cluster:
        cluster.start()
        asyncio.run(main(cluster))


async def test_a_worker_waits_while_an_upgrade_blocks_writes(node: Node, caplog: pytest.LogCaptureFixture) -> None:
    def respond(request: Request) -> Response:
        if request.path.endswith("/claim") and "finish the upgrade" not in caplog.text:
            return Response(503, VERSION, b'{"error": "finish the upgrade", "code": "upgrade_pending"}')
        return forward(request, node.url)

    started: asyncio.Queue[Job] = asyncio.Queue()
    with serving(respond) as url:
        async with AsyncClient(url, timeout=50) as client:
            await (queue := client.queue(uuid4().hex)).add("stored")
            async with worker(queue, started.put):
                assert (await started.get()).data == "stored"


def test_the_token_rules(closed: Closed) -> None:
    def connect(*rules: str) -> AsyncClient:
        token = closed.token("create", f"t{uuid4().hex}", *rules).strip()
        return AsyncClient(*closed.urls, token=token, authority=closed.authority, timeout=50)

    async def handle(job: Job) -> None:
        async with full.session("ada/1").reply("r") as reply:
            await reply.write("Hello")

    async def main() -> None:
        async with asyncio.timeout(LONG), full, producer, reader:
            await producer.session("ada/1").reply("r").start(job=producer.queue("chat").job(None), timeout=0.01)
            with pytest.raises(Forbidden):
                await producer.queue("chat").work(handle)
            reply = reader.session("ada/1").reply("r")
            assert "end" not in "".join([each async for each in reply.events(duration=0.5)])
            assert len(await run_all(full.queue("chat"), handle, lease_ttl=4)) == 1
            assert (await shown(reply))[0] == ["Hello"] and await full.queue("chat").remove("ada/") == 0

    own = ["--write=sessions/ada/*", "--write=leases/ada/*"]
    full = connect(*own, *(f"--write={rule}" for rule in queue_rules()))
    producer = connect(*own, "--write=kv/queues/chat/*")
    reader = connect("--read=sessions/ada/*")
    asyncio.run(main())
