"""A client measures its nodes in the background, and prefers a near one. The probes' clock is simulated."""

import asyncio
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass, field
from functools import partial
from types import SimpleNamespace

import pytest
from raftd import AsyncClient, Client
from raftd._base.clock import now
from raftd._core.survey import FIRST_DELAY_SECONDS, INTERVAL_SECONDS, SAMPLES
from servers import Request, Response, forward, serving
from test_forks import in_children
from testbed.node import Node
from virtual import Clock

HANG_SECONDS = 60.0


@dataclass
class Site:
    round_trip: float
    url: str = ""
    is_ready: bool = True
    is_wrong: bool = False
    probes: list[Request] = field(default_factory=list)
    calls: int = 0


class Network:
    """Three addresses of one node: far, near and middle."""

    def __init__(self) -> None:
        self.sites = [Site(0.080), Site(0.001), Site(0.040)]
        self.clock = Clock()
        # The pause of a node that has failed is over.
        self.clock.now = now() + 3600
        self.probe_clock = Clock()
        self.is_probed = threading.Event()
        self.may_respond = threading.Event()
        self.may_respond.set()

    @property
    def urls(self) -> list[str]:
        return [site.url for site in self.sites]

    @property
    def probes(self) -> list[Request]:
        return [probe for site in self.sites for probe in site.probes]

    def respond(self, site: Site, request: Request, url: str) -> Response:
        if request.path != "/readyz":
            site.calls += 1
            return Response(404) if site.is_wrong else forward(request, url)
        site.probes.append(request)
        self.is_probed.set()
        assert self.may_respond.wait(HANG_SECONDS)
        # The first probe on a connection also pays for the handshakes, which take longer at the near site.
        is_first = [probe.client_port for probe in site.probes].count(request.client_port) == 1
        self.probe_clock.now += site.round_trip + (0.1 - site.round_trip) * 2 * is_first
        return Response(200 if site.is_ready else 503)

    def serving(self, client: Client) -> Site:
        """The site that a call goes to."""
        before = [site.calls for site in self.sites]
        client.get("key")
        [site] = [site for site, calls in zip(self.sites, before, strict=True) if site.calls > calls]
        return site

    def survey(self, client: Client) -> None:
        self.clock.now += INTERVAL_SECONDS
        client.get("key")
        join_surveys()


def start_joinable(function: Callable[..., None], arguments: tuple[object, ...]) -> None:
    threading.Thread(target=function, args=arguments, name="raftd survey").start()


def surveys() -> list[threading.Thread]:
    return [thread for thread in threading.enumerate() if thread.name == "raftd survey"]


def join_surveys() -> None:
    for thread in surveys():
        thread.join(HANG_SECONDS)
    assert not surveys()


@pytest.fixture
def network(node: Node, monkeypatch: pytest.MonkeyPatch) -> Iterator[Network]:
    network = Network()
    monkeypatch.setattr("raftd._core.survey._thread", SimpleNamespace(start_new_thread=start_joinable))
    monkeypatch.setattr("raftd._core.survey.FIRST_DELAY_SECONDS", FIRST_DELAY_SECONDS)
    monkeypatch.setattr("raftd._core.survey.PROBE_SECONDS", HANG_SECONDS)
    monkeypatch.setattr("raftd._core.survey.now", network.clock)
    monkeypatch.setattr("raftd._core.survey.perf_counter", network.probe_clock)
    monkeypatch.setattr("random.Random.shuffle", lambda *_: None)
    with ExitStack() as stack:
        for site in network.sites:
            site.url = stack.enter_context(serving(partial(network.respond, site, url=node.url)))
        yield network
        network.may_respond.set()
        join_surveys()


def test_it_prefers_the_nearest_node_that_is_ready(network: Network) -> None:
    far, near, middle = network.sites
    with Client(*network.urls) as client:
        assert network.serving(client) is far
        for is_ready, expected in [(True, near), (False, middle), (True, near)]:
            near.is_ready = is_ready
            network.survey(client)
            assert network.serving(client) is expected
    assert len(far.probes) == 3 * SAMPLES


def test_the_async_client_does_too(network: Network) -> None:
    async def main() -> None:
        async with AsyncClient(*network.urls, token="secret") as client:
            for _ in range(2):
                await client.get("key")
                network.clock.now += FIRST_DELAY_SECONDS
            await asyncio.to_thread(join_surveys)
            await client.get("key")

    asyncio.run(main())
    assert network.sites[1].calls
    assert not any("authorization" in probe.headers for probe in network.probes)


def test_an_address_that_refuses_connections_or_is_wrong_is_not_preferred(network: Network) -> None:
    far, near, middle = network.sites
    near.is_wrong = True
    with serving(lambda _: Response(200)) as gone:
        pass
    with Client(gone, near.url, far.url, middle.url) as client:
        client.get("key")
        network.survey(client)
        assert network.serving(client) is middle and not near.probes


def test_a_new_client_and_one_with_a_single_address_probe_nothing(network: Network) -> None:
    with Client(*network.urls) as new, Client(network.urls[0], network.urls[0]) as single:
        for _ in range(3):
            new.get("key")
        for _ in range(3):
            network.survey(single)
    assert not network.probes


def test_neither_calls_nor_close_wait_for_a_probe_and_none_follows(network: Network) -> None:
    network.may_respond.clear()
    with Client(*network.urls) as client:
        for _ in range(3):
            client.get("key")
            network.clock.now += FIRST_DELAY_SECONDS
        assert network.is_probed.wait(HANG_SECONDS)
        assert network.serving(client) is network.sites[0]
    assert len(surveys()) == 1
    network.may_respond.set()
    join_surveys()
    assert len(network.probes) == 1


def test_a_probe_in_flight_does_not_keep_a_program_alive(network: Network) -> None:
    network.may_respond.clear()
    program = """if True:
        import sys, raftd
        raftd._core.survey.FIRST_DELAY_SECONDS = 0
        raftd._core.survey.PROBE_SECONDS = 600
        client = raftd.Client(*sys.argv[1:], timeout=50)
        client.put("key", "value")
        client.get("key")
        sys.stdin.read()
    """
    with subprocess.Popen([sys.executable, "-c", program, *network.urls], stdin=subprocess.PIPE) as child:
        assert network.is_probed.wait(HANG_SECONDS)
        child.communicate(timeout=HANG_SECONDS / 2)
    assert child.returncode == 0


def test_a_forked_process_measures_for_itself(network: Network) -> None:
    with Client(*network.urls) as client:
        client.get("key")
        network.survey(client)

        def work(_: int) -> None:
            client.get("key")
            network.clock.now += FIRST_DELAY_SECONDS
            client.get("key")
            join_surveys()

        processes = 1 + len(in_children(work))
    assert len(network.probes) == processes * len(network.sites) * SAMPLES
