"""Session logs over REST."""

from ..case import Bench, case
from ..outcomes import require
from ..state import MIB, heap
from ..wire.http import delete, get, with_json

ENTRY = {"code": "x = 1", "output_heap": heap(0)}


@case("GET /v1/sessions/{name}/entries", "GET /v1/sessions/{name}/entries/latest", sizes=(10, 20), grows=True)
async def escaped_pages(bench: Bench, count: int) -> None:
    """Pages of 4 MiB that take 24 MiB in JSON."""
    targets = ["/v1/sessions/few/entries", "/v1/sessions/many/entries?limit=1000&order=desc"]
    pages = await bench.client.http([get(target) for target in targets] * (count // 2 + 1))
    require(all(page.body.size > 16 * MIB for page in pages), "a page is not full")
    await bench.client.http([get("/v1/sessions/few/entries/latest")] * count * 5)


@case(sizes=(20, 100), grows=True)
async def search(bench: Bench, count: int) -> None:
    """The text matches at every position, except for its last character."""
    targets = [
        f"/v1/sessions/{name}/entries?contains={'%01' * length}x" for name in ("few", "many") for length in (1, 200)
    ]
    await bench.client.http([get(target) for target in targets] * (count // 4 + 1))


@case(
    "POST /v1/sessions/{name}/entries",
    "POST /v1/sessions/{name}/fork",
    "DELETE /v1/sessions/{name}/entries",
    "DELETE /v1/sessions/{name}",
    sizes=(10_000, 40_000),
    grows=True,
)
async def long_log(bench: Bench, count: int) -> None:
    """A long log is forked many times, and the forks are trimmed and deleted."""
    log = f"/v1/sessions/{bench.name}"
    await bench.client.http([with_json("POST", f"{log}/entries", ENTRY)] * count)
    forks = range(200)
    async with bench.measured():
        await bench.client.http(
            with_json("POST", f"{log}/fork", {"to": f"{bench.name}{at}", "through": count - 1 - at % 7}) for at in forks
        )
        await bench.client.http(with_json("POST", f"{log}{at}/entries", ENTRY) for at in forks)
        await bench.client.http([get(f"{log}/entries?contains=absent"), get(f"{log}/entries?limit=1000")] * 100)
        await bench.client.http(delete(f"{log}{at}/entries?before={count // 2 + at % 7}") for at in forks)
        await bench.client.http([delete(log), *(delete(f"{log}{at}") for at in forks)])


@case("GET /v1/sessions", "GET /v1/sessions/{name}", sizes=(2000, 10_000), grows=True)
async def many_logs(bench: Bench, count: int) -> None:
    logs = [f"/v1/sessions/{bench.name.ljust(500, 's')}{at}" for at in range(count)]
    await bench.client.http(with_json("POST", f"{log}/entries", ENTRY) for log in logs)
    await bench.client.http(map(get, logs))
    await bench.client.http([get("/v1/sessions?limit=1000&detail=true"), get("/v1/sessions?limit=1000")] * 100)
    await bench.client.http(map(delete, logs))
