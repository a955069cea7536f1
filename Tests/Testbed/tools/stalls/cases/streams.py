"""Readers that follow a session log."""

from ..case import Bench, case
from ..client import marks
from ..outcomes import all_ended, expect, require
from ..state import MIB
from ..wire.http import delete, get, with_json

MODES = ("", "live=long-poll", "live=sse")


@case("GET /v1/sessions/{name}/stream", sizes=(3, 30))
async def escaped_entries(bench: Bench, count: int) -> None:
    """Steps that take six times their size in JSON, and the largest messages, which need escapes too."""
    await bench.client.http([get(f"/v1/sessions/{name}/stream") for name in ("few", "many")] * count)
    log = f"/v1/sessions/{bench.name}"
    for field in b"data", b"data_text":
        body = b'{"append":[{"%b":"%b"}],"close":true}' % (field, "\u2028".encode() * (5 * MIB // 2))
        await bench.client.one(with_json("POST", log, body))
        pages = await bench.client.http(get(f"{log}/stream?{MODES[at % 3]}") for at in range(count))
        require(all(page.body.size > 7 * MIB for page in pages), "a message is incomplete")
        await bench.client.one(delete(log))


@case(sizes=(50, 500), grows=True)
async def catch_up(bench: Bench, thousands: int) -> None:
    """The smallest items, so that each step and page has the most entries."""
    log = f"/v1/sessions/{bench.name}"
    await bench.client.http([with_json("POST", log, {"append": [{"data": 1}] * 1000})] * thousands, connections=4)
    await bench.client.one(with_json("POST", log, {"close": True}))
    forms = ("", "values=true", "fields=id")
    async with bench.measured():
        await bench.follower.http([get(f"{log}/stream?{mode}&{form}") for mode in MODES for form in forms] * 4)
    await bench.client.one(delete(log))


@case(sizes=(2000, 4000), grows=True, is_exclusive=True)
async def fan_out(bench: Bench, count: int) -> None:
    """All readers wake together: for appends, and when the log is closed or deleted."""
    log = f"/v1/sessions/{bench.name}"
    append = with_json("POST", log, {"append": [{"data": "token"}] * 100})
    for end, outcome in (delete(log), "^disconnected$"), (with_json("POST", log, {"close": True}), "^ok$"):
        await bench.client.one(append)
        readers = await bench.follower.streams([get(f"{log}/stream?live=sse&offset=now", b"token")] * count)
        await bench.client.http([append] * 3)
        await marks(readers, 300 * count)
        await bench.client.one(end)
        await all_ended(readers)
        expect(readers, outcome)
        bench.scope.close()
    await bench.client.one(delete(log))


@case(sizes=(2000, 4000), grows=True, is_exclusive=True)
async def waiting_polls(bench: Bench, count: int) -> None:
    """Each waits for another log to appear."""
    logs = [f"/v1/sessions/{bench.name.ljust(500, 's')}{at}" for at in range(count)]
    polls = await bench.follower.begin([get(f"{log}/stream?live=long-poll&wait=20") for log in logs])
    await bench.client.http(with_json("POST", log, {"append": [{"data": 1}]}) for log in logs)
    await all_ended(polls)
    expect(polls, tolerated="^404 ")
    await bench.client.http(map(delete, logs))
