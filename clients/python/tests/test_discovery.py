"""When a client fetches the members, and where its requests and its token go afterwards."""

import asyncio
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from contextvars import ContextVar
from random import Random
from types import SimpleNamespace

import pytest
from mock_cluster import MockCluster, MockNode
from raftd import AsyncClient, Client, Unavailable
from raftd._core.discovery import FIRST_RETRY_SECONDS, LONGEST_RETRY_SECONDS, POLL_SECONDS
from servers import VERSION, Request, Response, serving
from test_forks import in_children
from testbed.cluster import Cluster
from testbed.members import join, leave
from testbed.programs import Programs
from testbed.support.nodes import PATIENCE
from virtual import Clock, hastened

HANG_SECONDS = 60.0
PUT = "/v1/kv/key"
LIST = "/v1/members"


def start_joinable(function: Callable[..., None], arguments: tuple[object, ...]) -> None:
    threading.Thread(target=function, args=arguments, name="raftd discovery", daemon=True).start()


def join_fetches() -> None:
    for thread in threading.enumerate():
        if thread.name == "raftd discovery":
            thread.join(HANG_SECONDS)
            assert not thread.is_alive()


def put(client: Client, times: int = 1) -> None:
    """Also waits for the fetch that a call starts."""
    for _ in range(times):
        client.put("key", "value")
        join_fetches()


@pytest.fixture(autouse=True)
def clock(monkeypatch: pytest.MonkeyPatch) -> Clock:
    clock = Clock()
    monkeypatch.setattr("raftd._core.discovery._thread", SimpleNamespace(start_new_thread=start_joinable))
    monkeypatch.setattr("raftd._core.discovery.FIRST_DELAY_SECONDS", 0.0)
    monkeypatch.setattr("raftd._core.discovery.FETCH_SECONDS", HANG_SECONDS)
    monkeypatch.setattr("raftd._core.discovery.now", clock)
    return clock


@pytest.fixture
def ours(cleanup: ExitStack) -> MockCluster:
    cluster = MockCluster("ours", cleanup)
    for _ in range(3):
        cluster.add()
    return cluster


@pytest.fixture
def theirs(cleanup: ExitStack) -> MockCluster:
    return MockCluster("theirs", cleanup)


@pytest.fixture
def first(ours: MockCluster) -> MockNode:
    return ours.members[0]


@pytest.fixture
def client(first: MockNode) -> Iterator[Client]:
    with Client(first.url, token="secret") as client:
        yield client


def has_only_been_checked(node: MockNode) -> bool:
    return all(each.path in ("/livez", "/readyz") and "authorization" not in each.headers for each in node.requests)


def test_random_replacements_fail_no_call_and_send_nothing_to_another_cluster(
    ours: MockCluster, theirs: MockCluster, random: Random
) -> None:
    given = random.sample(ours.members, random.randint(1, 3))
    with Client(*(node.url for node in given), token="secret") as client:
        put(client)
        for _ in range(15):
            ours.add()
            put(client, random.randint(0, 1))
            old = random.choice(ours.members[:-1])
            ours.remove(old)
            old.is_dead = random.random() < 0.5
            # The client takes a given address on trust, until it knows that its member has left.
            put(client, int(old in given))
            if random.random() < 0.5:
                theirs.take_over(old)
            put(client)
            down = random.choice(ours.members)
            down.is_dead = True
            put(client)
            down.is_dead = False
    assert all(map(has_only_been_checked, theirs.members))


def test_unchanged_members_cost_one_fetch_and_learned_nodes_get_nothing(
    client: Client, ours: MockCluster, clock: Clock
) -> None:
    for _ in range(3):
        put(client)
        clock.now += 3600
    assert [node.paths for node in ours.members] == [[PUT, LIST, PUT, PUT], [], []]


def test_a_learned_node_is_checked_once_for_each_connection(client: Client, ours: MockCluster, first: MockNode) -> None:
    put(client)
    first.is_dead = True
    put(client, 3)
    [used] = [node for node in ours.members[1:] if node.requests]
    assert used.paths == ["/livez", PUT, PUT, PUT]
    assert len({request.client_port for request in used.requests}) == 1


def test_the_error_names_an_address_of_another_cluster(
    client: Client, ours: MockCluster, theirs: MockCluster, first: MockNode
) -> None:
    put(client)
    ours.remove(first)
    put(client)
    for node in (first, *ours.members):
        theirs.take_over(node)
    with pytest.raises(Unavailable, match="not a node of cluster ours"):
        put(hastened(client))
    with pytest.raises(Unavailable, match="not a node of cluster ours"), client.watch("key"):
        pass
    assert all(map(has_only_been_checked, theirs.members))


def test_a_restored_cluster_at_a_given_address_replaces_the_members(
    client: Client, ours: MockCluster, theirs: MockCluster, first: MockNode
) -> None:
    put(client)
    for node in ours.members:
        node.is_dead = True
    theirs.take_over(first)
    second = theirs.add()
    put(client)
    first.is_dead = True
    put(client)
    assert PUT in second.paths


def test_a_client_behind_a_proxy_asks_once_and_learns_nothing(ours: MockCluster, first: MockNode, clock: Clock) -> None:
    with serving(first.respond) as proxy, Client(proxy) as client:
        for _ in range(3):
            put(client)
            clock.now += 3600
        first.is_dead = True
        with pytest.raises(Unavailable):
            put(hastened(client))
    assert [node.paths for node in ours.members] == [[PUT, LIST, PUT, PUT], [], []]


def test_a_name_of_a_member_counts_as_its_address(first: MockNode) -> None:
    with Client(first.url.replace("127.0.0.1", "localhost")) as client:
        put(client)
        first.is_dead = True
        put(client)


def test_it_can_be_turned_off(ours: MockCluster, first: MockNode) -> None:
    with Client(first.url, learn_members=False) as client:
        put(client, 2)
        first.is_dead = True
        with pytest.raises(Unavailable):
            put(hastened(client))
    assert [node.paths for node in ours.members] == [[PUT, PUT], [], []]


def test_a_lagging_node_neither_reverts_the_list_nor_causes_a_fetch_for_each_call(ours: MockCluster) -> None:
    first, second, third = ours.members
    with Client(first.url) as client:
        second.stuck_at = len(ours.history) - 1
        newest = ours.add()
        put(client)
        first.is_dead = third.is_dead = newest.is_dead = True
        put(client, 5)
        assert second.paths.count(LIST) == 1
        second.is_dead = True
        newest.is_dead = False
        put(client)


@pytest.mark.parametrize(
    "response",
    [Response(503, VERSION), Response(404), *(Response(200, VERSION, body) for body in (b"<p>", b"[]", b"{}", b"7"))],
)
def test_a_failed_fetch_is_retried_with_backoff(
    client: Client, first: MockNode, clock: Clock, response: Response
) -> None:
    first.list_response = response
    for seconds, fetches in [(0, 1), (FIRST_RETRY_SECONDS, 2), (FIRST_RETRY_SECONDS, 2), (LONGEST_RETRY_SECONDS, 3)]:
        clock.now += seconds
        put(client, 2)
        assert first.paths.count(LIST) == fetches


def test_a_stream_retries_a_failed_fetch_and_polls_except_at_a_proxy(first: MockNode, clock: Clock) -> None:
    def fetches(url: str) -> int:
        first.requests = []
        first.list_response = Response(503, VERSION)
        with Client(url) as client:
            put(client)
            first.list_response = None
            cluster = client._transport.cluster
            for seconds in (0, FIRST_RETRY_SECONDS, 0, POLL_SECONDS, 0):
                clock.now += seconds
                cluster.streamed(cluster._nodes.next(), {})
                join_fetches()
        return first.paths.count(LIST)

    with serving(first.respond) as proxy:
        assert (fetches(first.url), fetches(proxy)) == (3, 2)


def test_neither_calls_nor_close_wait_for_a_fetch(first: MockNode) -> None:
    is_asked, may_respond = threading.Event(), threading.Event()

    def respond(request: Request) -> Response:
        if request.path == LIST:
            is_asked.set()
            may_respond.wait(2 * HANG_SECONDS)
        return first.respond(request)

    with serving(respond) as url:
        with Client(url) as client:
            client.put("key", "value")
            assert is_asked.wait(HANG_SECONDS)
            client.put("key", "value")
        assert first.paths == [PUT, PUT]
        may_respond.set()
        join_fetches()


def test_a_short_lived_client_sends_only_its_call(first: MockNode, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftd._core.discovery.FIRST_DELAY_SECONDS", 600.0)
    with Client(first.url) as client:
        client.put("key", "value")
    join_fetches()
    program = """if True:
        import sys, raftd
        raftd._core.discovery.FIRST_DELAY_SECONDS = 600
        client = raftd.Client(sys.argv[1], timeout=50)
        client.put("key", "value")
    """
    subprocess.run([sys.executable, "-c", program, first.url], check=True, timeout=HANG_SECONDS)
    assert first.paths == [PUT, PUT]


def test_a_forked_process_inherits_the_members(client: Client, first: MockNode) -> None:
    put(client)
    first.is_dead = True
    assert set(in_children(lambda _: client.put("key", "value"))) == {1}


async def test_the_async_client_fetches_with_the_token_of_the_call(first: MockNode) -> None:
    token: ContextVar[str] = ContextVar("token")
    token.set("ada")
    async with AsyncClient(first.url, token=token.get) as client:
        await client.put("key", "value")
        await asyncio.to_thread(join_fetches)
        first.is_dead = True
        await client.put("key", "value")
    assert [(each.path, each.headers["authorization"]) for each in first.requests][1] == (LIST, "Bearer ada")


def test_a_client_with_only_a_watch_follows_a_real_cluster(
    programs: Programs, tmp_path_factory: pytest.TempPathFactory, clock: Clock
) -> None:
    with Cluster.on_free_ports(programs, tmp_path_factory.mktemp("nodes"), list(PATIENCE), 2, founders=1) as cluster:
        old, new = cluster.nodes
        cluster.start([old])
        with Client(old.url) as client, client.watch("key") as changes:
            join_fetches()
            join(cluster, new, old)
            cluster.wait_for("the new address", lambda: new.url.removeprefix("http://") in old.get(LIST).text)
            with Client(new.url, learn_members=False) as writer:
                clock.now += POLL_SECONDS
                writer.put("key", "before")
                assert next(changes).value == b"before"
                join_fetches()
                leave(old, new)
                writer.put("key", "after")
            assert next(changes).value == b"after"
            with client.lease("lease") as lease:
                client.put("key", "fenced", lease=lease)
