"""Job queues, with the longest names and the largest batches."""

import asyncio

from testbed.forked_conversations import send

from ..case import Bench, case
from ..outcomes import all_ended, expect, require
from ..state import MIB
from ..wire.http import Request, delete, get, with_json

BATCH = 1000
CLAIM = {"worker": "w", "count": BATCH, "concurrency": BATCH, "lease_ttl": 3600}


def queue_of(bench: Bench, suffix: object = "") -> str:
    return f"/v1/queues/{bench.name}{str(suffix).rjust(200 - len(bench.name), 'q')}"


async def add(bench: Bench, queue: str, count: int) -> list[str]:
    """Returns the IDs. They differ only at their end, and arrive in random order."""
    ids = [str(number).rjust(512, "j") for number in bench.random.sample(range(count), count)]
    batches = ([{"id": id, "data": 0} for id in ids[at : at + BATCH]] for at in range(0, count, BATCH))
    await bench.client.http((with_json("POST", f"{queue}/jobs", {"jobs": jobs}) for jobs in batches), connections=4)
    return ids


async def claim(bench: Bench, queue: str, **members: object) -> list[dict]:
    """The case's own client would keep only the beginning of the response."""
    return (await asyncio.to_thread(send, bench.nodes.leader, "POST", f"{queue}/claim", CLAIM | members))["jobs"]


async def cancel_all(bench: Bench, queue: str) -> None:
    while (await bench.client.one(delete(f"{queue}/jobs?prefix=j"))).json()["more"]:
        pass


@case(
    "POST /v1/queues/{name}/jobs",
    "POST /v1/queues/{name}/claim",
    "GET /v1/queues/{name}",
    "GET /v1/queues/{name}/jobs",
    "POST /v1/queues/{name}/jobs/{id}/retry",
    "DELETE /v1/queues/{name}/jobs",
    sizes=(10_000, 30_000),
    grows=True,
)
async def batches(bench: Bench, count: int) -> None:
    """All jobs wait, run, and fail with the longest reason. They are listed and counted in each state."""
    queue = queue_of(bench)

    async def read(state: str) -> None:
        pages = [f"{queue}/jobs?state={state}&limit=1000&{query}" for query in ("data=true", f"prefix={'j' * 511}x")]
        await bench.client.http([get(target) for target in (queue, *pages)] * 10)

    ids = await add(bench, queue, count)
    await read("waiting")
    claimed = [await claim(bench, queue, worker=f"w{at}") for at in range(count // BATCH)]
    require(sum(map(len, claimed)) == count, "not all jobs were claimed")
    await read("running")
    for jobs in claimed:
        failure = {"result": "fatal", "reason": "r" * 1000}
        outcomes = [{"id": job["id"], "token": job["lease"]["token"], **failure} for job in jobs]
        await bench.client.one(with_json("POST", f"{queue}/claim", CLAIM | {"outcomes": outcomes}))
    require((await bench.client.one(get(queue))).json()["failed"] == count, "not all jobs have failed")
    await read("failed")
    await bench.client.http(Request("POST", f"{queue}/jobs/{id}/retry") for id in ids[: count // 2])
    await cancel_all(bench, queue)


@case("GET /v1/queues/{name}/jobs/{id}", "DELETE /v1/queues/{name}/jobs/{id}", sizes=(10, 40), grows=True)
async def dense_data(bench: Bench, count: int) -> None:
    """Each job has 1 MiB of the smallest JSON values."""
    queue = queue_of(bench)
    data = b"[%b0]" % (b"[]," * (MIB // 3 - 10))
    bodies = (b'{"jobs":[{"id":"%d","data":%b}]}' % (at, data) for at in range(count))
    await bench.client.http(with_json("POST", f"{queue}/jobs", body) for body in bodies)
    targets = [f"{queue}/jobs/{at}" for at in range(count)]
    responses = await bench.client.http(map(get, [*targets, *[f"{queue}/jobs?state=waiting&data=true"] * count]))
    require(all(response.body.size > len(data) for response in responses), "a response lacks the data")
    await bench.client.http([with_json("POST", f"{queue}/claim", CLAIM | {"lease_ttl": 1})] * count)
    await bench.client.http(map(delete, targets))


@case("GET /v1/queues", sizes=(2000, 10_000), grows=True)
async def many_queues(bench: Bench, count: int) -> None:
    queues = [queue_of(bench, at) for at in range(count)]
    await bench.client.http(with_json("POST", f"{queue}/jobs", {"jobs": [{"id": "j", "data": 0}]}) for queue in queues)
    await bench.client.http([get("/v1/queues?limit=1000"), get("/metrics")] * 50)
    await bench.client.http(delete(f"{queue}/jobs/j") for queue in queues)


@case(sizes=(1000, 5000), grows=True)
async def waiting_workers(bench: Bench, count: int) -> None:
    """Jobs arrive for all of them at once. Then all their leases expire."""
    queue = queue_of(bench)
    claims = [{"worker": f"w{at}", "wait": 60, "lease_ttl": 1} for at in range(count)]
    waits = await bench.client.begin([with_json("POST", f"{queue}/claim", each) for each in claims])
    await add(bench, queue, count)
    await all_ended(waits)
    expect(waits)
    while (await bench.client.one(get(queue))).json()["running"]:
        await asyncio.sleep(0.1)
    await cancel_all(bench, queue)
