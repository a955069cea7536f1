"""Usage: scripts/measure/leases [--leases N] [--every SECONDS] [--seconds S] [--one-by-one]

Grants N leases on three nodes, has their owners renew them at this interval, spread over all nodes and evenly over
time, and tells what share of a core the nodes take for it beside idling. An owner renews all of its leases with one
request, or with --one-by-one each with one of its own. Exit status 1 if a lease was lost, or at a tenth of a core or
more.
"""

import argparse
import asyncio
import itertools
import json
import shutil
import time

from testbed.cluster import Cluster
from testbed.loop_client import LoopClient
from testbed.programs import Programs
from testbed.running import Arguments, fresh_folder, run

OWNERS_A_NODE = 50
"""Connections to each node, one for each owner, who has many leases."""
BOUND = 0.1


class Owner:
    """One connection, and the leases that are renewed over it."""

    def __init__(self, number: int, owners: int, port: int, count: int, interval: float):
        self.number = number
        self.phase = number / owners
        self.port = port
        self.count = count
        self.interval = interval
        self.tokens: list[int] = []
        self.renewals = 0

    def path(self, place: int) -> str:
        return f"/v1/leases/owner-{self.number}%2Ftask-{place}"

    async def ask(self, client: LoopClient, method: str, path: str, document: dict) -> dict:
        headers = {"Content-Type": "application/json"}
        reply = await client.request(method, path, json.dumps(document).encode(), headers)
        if reply.status != 200:
            raise SystemExit(f"scripts/measure/leases: {method} {path}: {reply.status} {reply.body.decode()}")
        return json.loads(reply.body)

    async def acquire(self) -> None:
        async with LoopClient(self.port) as client:
            for place in range(self.count):
                wanted = {"owner": f"owner-{self.number}", "ttl": 3 * self.interval}
                self.tokens.append((await self.ask(client, "PUT", self.path(place), wanted))["token"])

    async def renew(self, begin: float, end: float, are_apart: bool) -> None:
        """Renews all at each interval, or in turn, from `begin` on, until `end`."""
        claims = [{"name": f"owner-{self.number}/task-{place}", "token": t} for place, t in enumerate(self.tokens)]
        requests = self.count if are_apart else 1
        async with LoopClient(self.port) as client:
            for turn in itertools.count():
                due = begin + self.interval * (turn + self.phase) / requests
                if due >= end:
                    return
                await asyncio.sleep(max(0.0, due - time.monotonic()))
                if are_apart:
                    place = turn % self.count
                    await self.ask(client, "POST", f"{self.path(place)}/renew", {"token": self.tokens[place]})
                elif lost := (await self.ask(client, "POST", "/v1/leases", {"renew": claims}))["lost"]:
                    raise SystemExit(f"scripts/measure/leases: {len(lost)} leases were lost, such as {lost[0]}")
                self.renewals += self.count // requests


async def measure(cluster: Cluster, options: argparse.Namespace) -> float:
    """The share of a core that renewing takes over all nodes."""
    count = OWNERS_A_NODE * len(cluster.nodes)
    owners = [
        Owner(number, count, node.client_port, options.leases // count, options.every)
        for number, node in zip(range(count), itertools.cycle(cluster.nodes), strict=False)
    ]
    await asyncio.gather(*(owner.acquire() for owner in owners))

    begin = time.monotonic()
    end = begin + options.seconds
    before = cluster.processor_seconds
    await asyncio.gather(*(owner.renew(begin, end, options.one_by_one) for owner in owners))
    busy = (cluster.processor_seconds - before) / (time.monotonic() - begin)

    # They last three times as long as this.
    idle_begin, before = time.monotonic(), cluster.processor_seconds
    await asyncio.sleep(options.every / 2)
    idle = (cluster.processor_seconds - before) / (time.monotonic() - idle_begin)
    renewals = sum(owner.renewals for owner in owners)
    print(
        f"{sum(len(owner.tokens) for owner in owners)} leases, {renewals / options.seconds:.0f} renewals a second: "
        f"{busy:.3f} of a core over {len(cluster.nodes)} nodes, {idle:.3f} when idle"
    )
    return busy - idle


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--leases", type=int, default=10_000, metavar="N", help="how many (default: 10000)")
    parser.add_argument("--every", type=float, default=10.0, metavar="SECONDS", help="the interval (default: 10)")
    parser.add_argument("--seconds", type=float, default=30.0, metavar="S", help="how long (default: 30)")
    parser.add_argument("--one-by-one", action="store_true", help="each lease with a request of its own")
    options = parser.parse_args()
    folder = fresh_folder("leases")
    with Cluster.on_free_ports(Programs.find(), folder) as cluster:
        cluster.start()
        share = asyncio.run(measure(cluster, options))
    shutil.rmtree(folder)
    holds = share < BOUND
    print(f"renewing takes {share:.3f} of a core; bound {BOUND}: {'holds' if holds else 'BROKEN'}")
    return 0 if holds else 1


if __name__ == "__main__":
    run(main)
