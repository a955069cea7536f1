"""Messages, state and TTLs of session logs."""

from ..case import Bench, case
from ..outcomes import OVERLOADED, require, until
from ..state import MIB
from ..wire.http import delete, get, with_json
from ..wire.mcp import tool
from .mcp import send, tools

LARGEST: int = 8 * MIB - 1024


@case("POST /v1/sessions/{name}", sizes=(1, 4))
async def largest_writes(bench: Bench, count: int) -> None:
    """One string, the most messages, the most values, and a state of the most names."""
    log: str = f"/v1/sessions/{bench.name}"
    batches: list[list[object]] = [["é" * (LARGEST // 2)], ["x" * (LARGEST // 1000 - 2)] * 1000, [[1] * 990_000]]
    writes = [with_json("POST", log, {"truncate": 0, "append": [{"data": data} for data in each]}) for each in batches]
    await bench.follower.http(writes * count, tolerated=OVERLOADED)
    await bench.client.http([get(f"{log}/entries")] * count)
    for first in range(0, 100_000, 10_000):
        await bench.client.one(
            with_json("POST", log, {"set": dict.fromkeys(map(str, range(first, first + 10_000)), 1)})
        )
    await bench.client.http([with_json("POST", log, {"unset": ["absent"]}), get(log)] * count * 5)
    await bench.client.one(delete(log))


@case("POST /v1/sessions/{name}/stage", "DELETE /v1/sessions/{name}/stage", sizes=(2, 20))
async def staged_replacement(bench: Bench, count: int) -> None:
    """Batches of 2.5 MB create a history, replace it, and are discarded."""
    log: str = f"/v1/sessions/{bench.name}"
    replace = with_json("POST", log, {"truncate": 0, "staged": {"id": "s", "count": 1000 * count}})
    for last in (replace, replace, delete(f"{log}/stage?id=s")):
        for offset in range(0, 1000 * count, 1000):
            batch = {"id": "s", "offset": offset, "append": [{"data": "x" * 2500}] * 1000}
            await bench.client.one(with_json("POST", f"{log}/stage", batch))
        await bench.client.one(last)
    await bench.client.one(delete(log))


@case("DELETE /v1/sessions", sizes=(5000, 99_000), grows=True)
async def many_conversations(bench: Bench, count: int) -> None:
    """Listed by last change. Half of them are deleted by prefix, and the others expire together."""
    names: list[str] = [f"{bench.name}{at % 2}{at:06}" for at in range(count)]
    await bench.client.http(with_json("POST", f"/v1/sessions/{name}", {"append": [{"data": 1}]}) for name in names)
    listing: str = f"/v1/sessions?prefix={bench.name}"
    await bench.client.http([get(f"{listing}&order=changed&limit=1000&state=true")] * 20)
    await bench.client.http([delete(f"{listing}0")] * (count // 2000 + 1))
    await bench.client.http(with_json("POST", f"/v1/sessions/{name}", {"ttl": 1}) for name in names[1::2])
    last = await bench.client.streams([get(f"/v1/watch?sessions={names[1::2][-1]}", b'"expired"')])
    await until(lambda: last[0].body.marks > 0, last)
    require(not (await bench.client.one(get(f"{listing}0"))).json()["sessions"], "a log with the prefix is left")


@case("GET /v1/search", *tools("search_sessions"), sizes=(100, 1000), grows=True)
async def searches(bench: Bench, count: int) -> None:
    """Text with escapes and beyond ASCII is the slowest to scan."""
    chat: dict[str, object] = {"append": [{"data": {"content": "Чайник\n" * 70}}] * 20}
    await bench.client.http(with_json("POST", f"/v1/sessions/{bench.name}{at}", chat) for at in range(count))
    await bench.client.http([get(f"/v1/search?prefix={bench.name}&text=absent")] * 20)
    await bench.client.http([get(f"/v1/search?prefix={bench.name}&text=not%20there&match=words")] * 20)
    await send(bench, [tool("search_sessions", prefix=bench.name, text="чайник", limit=1000)] * 20)


@case(*tools("write_session", "get_session", "delete_sessions"), sizes=(100, 1000), grows=True)
async def conversation_tools(bench: Bench, count: int) -> None:
    batch: list[dict[str, str]] = [{"data": "x" * 900}] * 1000
    await send(bench, [tool("write_session", session=bench.name, truncate=0, append=batch)] * 4, OVERLOADED)
    await send(bench, [tool("write_session", session=f"{bench.name}{at}", set={"a": at}) for at in range(count)])
    await send(bench, [tool("get_session", session=bench.name)] * count)
    await send(bench, [tool("delete_sessions", prefix=bench.name)])
