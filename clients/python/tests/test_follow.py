"""Following one log, and watching one."""

import asyncio
import pickle
import signal
from collections.abc import Iterator
from math import inf, nan
from random import Random
from typing import Any

import pytest
import raftd
from raftd import AsyncClient, Client, Closure, Session
from raftd._http.lanes import LIMITS, Lane
from raftd._logs.following import Following
from replies import LONG, abandon, data_until
from servers import Request, Response, forward, serving
from testbed.cluster import Cluster
from testbed.node import Node


@pytest.fixture
def client(node: Node) -> Iterator[Client]:
    with Client(node.url) as client:
        yield client


@pytest.fixture
def log(client: Client, request: pytest.FixtureRequest) -> Session:
    return client.session(f"replies/{request.node.name}")


def relayed(request: Request, url: str) -> Response:
    """The whole response, which must end."""
    response = forward(request, url)
    response.headers.pop("transfer-encoding", None)
    return response


def test_it_starts_at_any_position(log: Session) -> None:
    log.write()
    empty = log.read()
    log.write(append=["a", "b"])
    contents = log.read()
    with log.follow("now") as follower:
        log.append("x = 1", "heap")
        assert log.close("fertig: 100 %")
        assert [entry.code for entry in follower] == ["x = 1"]
        assert follower.closed == Closure("fertig: 100 %", False)
    entries = list(log.follow())
    starts: list[tuple[Any, int]] = [(empty, 0), (-1, 0), (contents, 2), ("now", 3)]
    starts += [(after, entry.index + 1) for entry in entries for after in (entry.index, entry.offset)]
    for after, first in starts:
        assert list(log.follow(after)) == entries[first:]


def test_a_position_that_is_gone_raises(log: Session) -> None:
    assert data_until(raftd.NotFound, log.follow()) == []
    log.write(append=["a", "b", "c"])
    contents = log.read()
    with log.follow() as follower:
        offset = next(follower).offset
    log.trim(2)
    with pytest.raises(raftd.LogTrimmed) as caught:
        next(log.follow(offset))
    assert caught.value.first_index == 2
    log.write(truncate=2, append=["d", "e"])
    assert data_until(raftd.LogReset, log.follow(contents)) == []
    with log.follow("now", wait=inf) as follower:
        log.delete()
        assert data_until(raftd.NotFound, follower) == []
    for after in (offset, 0, contents):
        assert data_until(raftd.NotFound, log.follow(after, wait=inf)) == []


def test_a_stopped_log_never_looks_complete(log: Session) -> None:
    log.write(append=["a"])
    log.stop("user")
    with log.follow() as follower:
        assert data_until(raftd.Stopped, follower) == ["a"]
        with pytest.raises(raftd.Stopped) as caught:
            next(follower)
    assert pickle.loads(pickle.dumps(caught.value)).reason == "user"


def test_wrong_arguments_raise_at_the_call(client: Any, log: Any) -> None:
    for wrong in ({"after": "7"}, {"after": -2}, {"after": True}, {"after": 1.5}, {"wait": nan}, {"wait": None}):
        with pytest.raises((TypeError, ValueError), match="(after|wait) must be"):
            log.follow(**wrong)
    with pytest.raises(ValueError, match="interval"):
        log.writer(interval=-1)
    with pytest.raises(ValueError, match="not both"):
        client.watch("keys/", session="log")


def test_a_response_may_end_at_any_byte(node: Node, log: Session, random: Random) -> None:
    log.write(append=["ä", "b"], close=True)
    path = Following(log.name, None, 0, 0).call().request.path
    body = relayed(Request("GET", path, {}, b"", 0), node.url).body
    following = Following(log.name, None, 0, 0)
    for byte in body:
        assert following.closure is None
        following.take(bytes([byte]))
    assert following.closure and list(following.entries) == list(log.follow())
    cuts = [-1, random.randrange(len(body))]

    def cut(request: Request) -> Response:
        response = relayed(request, node.url)
        if "/stream" in request.path and cuts:
            response.body = response.body[: cuts.pop()]
        return response

    with serving(cut) as url, Client(url) as client:
        assert [entry.data for entry in client.session(log.name).follow()] == ["ä", "b"]
    assert not cuts


async def test_followers_delay_no_call_and_survive_cancellation(node: Node, log: Session) -> None:
    async with AsyncClient(node.url) as client:
        session = client.session(log.name)
        followers = [session.follow(wait=LONG) for _ in range(int(LIMITS[Lane.CALL]) + 1)]
        first = asyncio.gather(*map(anext, followers))
        async with session.writer(lease_ttl=LONG) as reply:
            await reply.write("a")
            assert {entry.data for entry in await first} == {"a"}
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(anext(followers[0]), 0.01)
            await reply.write("b")
        for follower in followers:
            assert [entry.data async for entry in follower] == ["b"]


def test_a_watch_of_one_log_continues_a_read(client: Client, log: Session) -> None:
    log.write(append=["a"])
    revision = client.put("other", "")
    contents = log.read()
    assert contents and contents.store_revision and contents.store_revision >= revision
    client.session(log.name + "0").write(append=["foreign"])
    client.put(log.name, "")
    log.write(append=["b"])
    with client.watch(session=log.name, from_revision=contents.store_revision + 1) as changes:
        change = next(changes)
    assert isinstance(change, raftd.SessionAppend) and (change.session, change.index) == (log.name, 1)


@pytest.mark.extended
def test_a_wait_spans_several_requests(log: Session, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftd._core.cluster.LONGEST_WAIT", 0.1)
    assert data_until(raftd.NotFound, log.follow(wait=0.15)) == []
    take_failure = Following._take_failure
    failures = []

    def act(following: Following, answer: Any) -> None:
        failures.append(answer.error["code"])
        if len(failures) == 1:
            abandon(log, "a")
        elif len(failures) == 3:
            with log.writer(take_over=True, lease_ttl=LONG) as reply:
                reply.write("b")
        take_failure(following, answer)

    with monkeypatch.context() as patch:
        patch.setattr(Following, "_take_failure", act)
        assert [entry.data for entry in log.follow("now", wait=LONG)] == ["a", "b"]
    assert failures == ["not_found", "writer_lost", "writer_lost"]
    log.delete()
    abandon(log, "c")
    assert data_until(raftd.WriterLost, log.follow(wait=0.15)) == ["c"]


@pytest.mark.extended
def test_a_silent_node_is_left(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftd._core.streams.SILENCE_SECONDS", 0.5)
    monkeypatch.setattr(Random, "shuffle", lambda *_: None)
    leader = cluster.wait_leader()
    silent = next(node for node in cluster.nodes if node is not leader)
    with Client(silent.url, leader.url, timeout=50) as reader, Client(leader.url, timeout=50) as client:
        client.session("silence").write()
        with reader.session("silence").follow() as follower:
            silent.send_signal(signal.SIGSTOP)
            try:
                client.session("silence").write(append=["a"], close=True)
                assert [entry.data for entry in follower] == ["a"]
            finally:
                silent.send_signal(signal.SIGCONT)


@pytest.mark.extended
async def test_a_reply_survives_the_loss_of_each_node(cluster: Cluster, urls: list[str], random: Random) -> None:
    def kill_each() -> None:
        for node in random.sample(cluster.nodes, 3):
            node.kill()
            cluster.start([node])

    async def read(log: raftd.AsyncSession) -> list[int]:
        return [entry.data async for entry in log.follow()]

    async with AsyncClient(*urls, timeout=50) as client:
        log = client.session("failover")
        count = 0
        async with log.writer(interval=0, lease_ttl=LONG) as reply:
            reading = asyncio.create_task(read(log))
            killing = asyncio.create_task(asyncio.to_thread(kill_each))
            while not killing.done():
                await reply.write(count)
                count += 1
                await asyncio.sleep(0.005)
        await killing
        assert await reading == list(range(count))
