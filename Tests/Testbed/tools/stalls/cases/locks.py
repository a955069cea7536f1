"""etcd's locks and elections."""

from ..case import Bench, case
from ..client import marks
from ..outcomes import OK, all_ended, expect, until
from ..wire import etcd
from ..wire.grpc import Call
from .ranges import COUNT

WAITERS = (1000, 5000)
HANDOVERS = 20


async def contend(bench: Bench, method: str, leases: range) -> list[Call]:
    """Returns once all leases are in the queue, and one is at its head."""
    channel = await bench.client.channel()
    calls = [channel.start(method, etcd.Campaign(name=bench.prefix, lease=id).protobuf) for id in leases]
    counting = etcd.Range(**etcd.under(bench.prefix), count_only=True)
    while etcd.number(await bench.client.call("KV/Range", counting), COUNT) < len(leases):
        expect(calls, f"{OK}|^open$")
    return calls


async def next_holder(waiting: list[Call]) -> Call:
    await until(lambda: any(call.ended.is_set() for call in waiting))
    holder = next(call for call in waiting if call.ended.is_set())
    expect([holder])
    waiting.remove(holder)
    return holder


@case("etcd v3lockpb.Lock/Lock", "etcd v3lockpb.Lock/Unlock", sizes=WAITERS, grows=True)
async def many_waiters(bench: Bench, count: int) -> None:
    """The lock changes hands, and then the leases of all waiters are revoked."""
    leases = await bench.grant(count)
    waiting = await contend(bench, "v3lockpb.Lock/Lock", leases)
    for _ in range(min(HANDOVERS, count // 2)):
        key = etcd.part((await next_holder(waiting)).messages[0], 2)
        await bench.client.call("v3lockpb.Lock/Unlock", etcd.Unlock(key=key))
    await bench.revoke(leases[::-1])
    await all_ended(waiting)
    expect(waiting, "session is expired|lease not found", tolerated=OK)


@case(sizes=WAITERS, grows=True, is_exclusive=True)
async def waiters_leave(bench: Bench, count: int) -> None:
    leases = await bench.grant(count)
    await next_holder(await contend(bench, "v3lockpb.Lock/Lock", leases))
    async with bench.measured():
        bench.scope.close()
    await bench.revoke(leases)


@case(
    *(f"etcd v3electionpb.Election/{method}" for method in ("Campaign", "Proclaim", "Resign", "Leader", "Observe")),
    sizes=(500, 2000),
    grows=True,
)
async def election(bench: Bench, count: int) -> None:
    """As many observers and queries as candidates."""
    leases = await bench.grant(count)
    candidates = await contend(bench, "v3electionpb.Election/Campaign", leases)
    leader = etcd.part((await next_holder(candidates)).messages[0], 2)
    name = etcd.Campaign(name=bench.prefix)
    channel = await bench.client.channel()
    observers = [channel.start("v3electionpb.Election/Observe", name.protobuf, b"proclaimed") for _ in range(count)]
    await bench.client.grpc("v3electionpb.Election/Leader", [name] * count)
    await bench.client.call("v3electionpb.Election/Proclaim", etcd.Proclaim(leader=leader, value=b"proclaimed"))
    await marks(observers, count)
    await bench.client.call("v3electionpb.Election/Resign", etcd.Proclaim(leader=leader))
    await next_holder(candidates)
    channel.close()
    await bench.revoke(leases[::-1])
