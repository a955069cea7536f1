"""The batching writer, against a real node. A proxy decides what happens to each batch."""

import asyncio
import json
import time
from collections.abc import AsyncIterator, Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from threading import Event
from typing import Any

import anyio
import pytest
import raftd
from raftd import AsyncClient, Client, Closure, Message, Session, WriterInfo
from replies import LONG, abandon, data_until, info_of, stored
from servers import Request, Response, forward, serving
from testbed.node import Node

MAX_APPEND_SIZE = 600_000


@dataclass
class Proxy:
    target: str
    url: str = ""
    plan: list[Callable[[Request], Response]] = field(default_factory=list)
    """Handles the next writes to logs. Later ones pass."""
    writes: list[Request] = field(default_factory=list)

    def respond(self, request: Request) -> Response:
        if request.method == "POST" and request.path.startswith("/v1/sessions/"):
            self.writes.append(request)
            if self.plan:
                return self.plan.pop(0)(request)
        return self.deliver(request)

    def deliver(self, request: Request) -> Response:
        return forward(request, self.target)

    def lose_response(self, request: Request) -> Response:
        self.deliver(request)
        return Response(502)

    def lose_request(self, _: Request) -> Response:
        return Response(502)

    def hold(self) -> tuple[Event, Event]:
        """The next write sets the first event, and waits for the second."""
        arrived, released = Event(), Event()

        def wait(request: Request) -> Response:
            arrived.set()
            released.wait(LONG)
            return self.deliver(request)

        self.plan.append(wait)
        return arrived, released

    @property
    def batch_sizes(self) -> list[int]:
        return [len(body["append"]) for write in self.writes if "append" in (body := json.loads(write.body))]


@pytest.fixture(scope="module")
def url(shared_node: Callable[..., Node]) -> str:
    return shared_node(f"--max-append-size={MAX_APPEND_SIZE}", "--max-value-size=100000").url


@pytest.fixture
def proxy(url: str) -> Iterator[Proxy]:
    proxy = Proxy(url)
    with serving(proxy.respond) as proxy.url:
        yield proxy


@pytest.fixture
def client(url: str) -> Iterator[Client]:
    with Client(url) as client:
        yield client


@pytest.fixture
def log(client: Client, request: pytest.FixtureRequest) -> Session:
    return client.session(f"replies/{request.node.name}")


@pytest.fixture
def proxied(proxy: Proxy, log: Session) -> Iterator[Session]:
    with Client(proxy.url) as client:
        yield client.session(log.name)


def test_the_first_entry_and_full_batches_do_not_wait(proxy: Proxy, proxied: Session, log: Session) -> None:
    with proxied.writer(interval=3600, lease_ttl=LONG) as reply, log.follow() as follower:
        reply.write(0)
        assert next(follower).data == 0
        for number in range(1, 1006):
            reply.write(number)
        assert next(follower).data == 1
        assert reply.next_index == 1006
    assert stored(log) == list(range(1006))
    assert proxy.batch_sizes == [1, 1000, 5]
    assert ["idempotency-key" in write.headers for write in proxy.writes] == [True, False, False, False, True]


def test_closing_is_final_and_releases_the_lease(client: Client, log: Session) -> None:
    with log.writer(lease_ttl=LONG) as reply:
        assert info_of(log).writer == WriterInfo(reply.lease.token, False)
        for change in (log.replace, log.append_new):
            for count in (1, 1001):
                with pytest.raises(raftd.LogHasWriter):
                    change(["other"] * count)
        with pytest.raises(raftd.LeaseHeld), log.writer(take_over=True):
            pass
        reply.write("a")
        reply.close("end_turn")
        assert client.holder(log.name) is None
        with pytest.raises(raftd.LogClosed):
            reply.write("b")
    for count in (1, 1001):
        with pytest.raises(raftd.LogClosed):
            log.replace(["other"] * count)
    with pytest.raises(raftd.LogClosed), log.writer(take_over=True):
        pass
    assert log.stop("too late")
    [info] = client.session_details(log.name)
    assert (info.closed, info.writer, info.ttl, stored(log)) == (Closure("end_turn", False), None, 3600, ["a"])


def test_every_write_survives_a_lost_response(proxy: Proxy, proxied: Session, log: Session) -> None:
    proxy.plan = [proxy.lose_response, proxy.deliver] * 6
    with proxied.writer(lease_ttl=LONG) as reply:
        for token in "ab":
            reply.write(token)
            reply.flush()
        reply.truncate(1)
        reply.write("c")
    assert not proxy.plan
    assert [entry.data for entry in log.follow()] == ["a", "c"]


@pytest.mark.parametrize("arrival", ["before the change", "after the change", "after the resend"])
def test_a_late_first_attempt_and_a_state_change(proxy: Proxy, proxied: Session, log: Session, arrival: str) -> None:
    def arrive(moment: str) -> None:
        if moment == arrival:
            proxy.deliver(proxy.writes[1])

    def retry(request: Request) -> Response:
        arrive("before the change")
        log.write(set={"seen": True})
        arrive("after the change")
        return proxy.deliver(request)

    with proxied.writer(lease_ttl=LONG) as reply:
        proxy.plan = [proxy.lose_request, retry]
        reply.write("a")
        reply.flush()
        arrive("after the resend")
        reply.write("b")
        reply.flush()
        log.write(set={"seen": False})
    assert [entry.data for entry in log.follow()] == ["a", "b"]


@pytest.mark.parametrize("tokens", ["", "a"])
@pytest.mark.parametrize("replacement", [None, [], ["other"]])
def test_a_deleted_log_is_left_alone(log: Session, tokens: str, replacement: list[str] | None) -> None:
    with pytest.raises(raftd.SessionChanged), log.writer(lease_ttl=LONG) as reply:
        log.delete()
        if replacement is not None:
            log.write(append=replacement)
        before = log.read()
        for token in tokens:
            reply.write(token)
    assert log.read() == before


def test_a_successor_continues_or_starts_again(log: Session) -> None:
    abandon(log, "ab")
    follower = log.follow()
    assert data_until(raftd.WriterLost, follower) == ["a", "b"]
    with pytest.raises(raftd.LogHasWriter, match="take_over=True"), log.writer():
        pass
    with log.writer(take_over=True, lease_ttl=LONG) as reply:
        assert reply.next_index == 2
        reply.write("c")
        assert next(follower).data == "c"
        reply.truncate(1)
        assert reply.next_index == 1
        reply.write("d")
    assert data_until(raftd.LogReset, follower) == []
    assert [entry.data for entry in log.follow()] == ["a", "d"]


def test_a_replaced_writer_is_fenced(proxy: Proxy, client: Client) -> None:
    log = client.session("fenced")
    with pytest.raises(raftd.LeaseLost), log.writer(lease_ttl=LONG) as former:
        proxy.deliver(Request("DELETE", f"/v1/leases/fenced?token={former.lease.token}", {}, b"", 0))
        abandon(log, "a")
        former.write("stale")
    assert (stored(log), info_of(log).closed) == (["a"], None)


@pytest.mark.parametrize("method", ["stop", "close"])
def test_a_stop_reaches_the_writer(client: Client, log: Session, method: str) -> None:
    assert not getattr(log, method)() and log.info() is None
    with pytest.raises(raftd.Stopped) as caught, log.writer(lease_ttl=LONG) as reply:
        reply.write("a")
        reply.flush()
        assert getattr(log, method)("enough")
        reply.write("b")
        with pytest.raises(raftd.Stopped):
            reply.flush()
        with pytest.raises(raftd.Stopped):
            reply.write("c")
    assert (caught.value.reason, client.holder(log.name)) == ("enough", None)
    assert data_until(raftd.Stopped, log.follow()) == ["a"]
    with pytest.raises(raftd.Stopped), log.writer(take_over=True):
        pass


def test_a_stop_after_the_last_batch_is_reported(log: Session) -> None:
    with pytest.raises(raftd.Stopped), log.writer(lease_ttl=LONG):
        log.stop()


def test_an_idle_writer_renews_the_log_and_detects_a_stop(proxy: Proxy, proxied: Session, log: Session) -> None:
    with pytest.raises(raftd.Stopped), proxied.writer(ttl=60, lease_ttl=LONG) as reply:
        assert reply._idle_interval == 20
        reply._idle_interval = 0.01
        reply.write("a")
        reply.flush()
        revision = info_of(log).revision
        for _ in range(2):
            arrived, released = proxy.hold()
            released.set()
            assert arrived.wait(LONG)
        assert info_of(log).revision == revision and "idempotency-key" not in proxy.writes[-1].headers
        arrived, released = proxy.hold()
        assert arrived.wait(LONG)
        reply.write("during a renewal")
        released.set()
        reply.flush()
        log.stop()
        for _ in range(LONG * 100):
            reply.check()
            time.sleep(0.01)
        pytest.fail("the stop was not detected")
    assert stored(log) == ["a", "during a renewal"]


def test_any_message_is_copied_and_an_invalid_one_is_rejected_alone(log: Session) -> None:
    tokens: list[Any] = ["\ud83d", "\ude00", "\n\nevent: failed\r\u2028", "", None, float("inf"), "ü" * 100_000]
    with log.writer(interval=3600, lease_ttl=LONG) as reply:
        for token in tokens:
            reply.write(token)
        with pytest.raises(TypeError, match="bytes is not JSON"):
            reply.write(b"raw")
        with pytest.raises(ValueError, match="reason"):
            reply.close("")
        reused = {"n": 1}
        reply.write(Message(reused, id="last"))
        reused["n"] = 2
    entries = list(log.follow())
    assert ([entry.data for entry in entries], entries[-1].id) == ([*tokens, {"n": 1}], "last")


def test_a_rejected_entry_leaves_no_gap(log: Session) -> None:
    with pytest.raises(raftd.InvalidRequest), log.writer(interval=3600, lease_ttl=LONG) as reply:
        for token in ("a", "b", "x" * (MAX_APPEND_SIZE + 1), "c"):
            reply.write(token)
    assert data_until(raftd.WriterLost, log.follow()) == ["a", "b"]


def test_threads_can_share_a_writer(log: Session) -> None:
    with log.writer(interval=0, lease_ttl=LONG) as reply, ThreadPoolExecutor(4) as threads:
        list(threads.map(reply.write, range(300)))
    assert sorted(stored(log)) == list(range(300))


def test_a_full_backlog_blocks_writes(proxy: Proxy, log: Session) -> None:
    tokens = [letter * 270_000 for letter in "abcd"]

    async def main() -> None:
        async with AsyncClient(proxy.url) as client, client.session(log.name).writer(lease_ttl=LONG) as reply:
            _, released = proxy.hold()
            for token in tokens:
                await reply.write(token)
            with pytest.raises(TimeoutError):
                await asyncio.wait_for(reply.write("cancelled"), 0.05)
            released.set()
            await reply.write("last")

    asyncio.run(main())
    assert stored(log) == [*tokens, "last"]


def test_a_writer_can_require_the_log(proxy: Proxy, proxied: Session, log: Session) -> None:
    def delete_first(request: Request) -> Response:
        log.delete()
        return proxy.deliver(request)

    log.write(ttl=LONG)
    proxy.plan.append(delete_first)
    for _ in range(2):
        with pytest.raises(raftd.SessionChanged), proxied.writer(if_exists=True, lease_ttl=LONG):
            pytest.fail("the log was created")
        assert log.info() is None
    log.write(ttl=LONG)
    with log.writer(if_exists=True, lease_ttl=LONG) as reply:
        reply.write_all(["a", "b"])
        with pytest.raises(TypeError, match="use write"):
            reply.write_all("text")
    assert stored(log) == ["a", "b"]


def test_a_stop_cancels_a_silent_source(url: str, log: Session) -> None:
    async def timing_out() -> AsyncIterator[str]:
        yield "a"
        raise TimeoutError("of the model")

    async def silent() -> AsyncIterator[str]:
        log.stop()
        yield "rejected"
        await asyncio.sleep(LONG)
        pytest.fail("the source was not cancelled")

    async def main() -> None:
        async with AsyncClient(url) as client, client.session(log.name).writer(lease_ttl=LONG) as reply:
            with pytest.raises(TimeoutError, match="of the model"):
                await reply.write_all(timing_out())
            await reply.flush()
            with pytest.raises(raftd.Stopped):
                await reply.write_all(silent())
            await client.session(f"{log.name}/chat").append_message("partial", lease=reply.lease)

    with pytest.raises(raftd.Stopped):
        asyncio.run(main())
    assert stored(log) == ["a"]


def test_cancellation_fences_the_batch_in_flight(proxy: Proxy, log: Session) -> None:
    async def main() -> None:
        async with AsyncClient(proxy.url) as client:
            with anyio.CancelScope() as scope:
                async with client.session(log.name).writer(lease_ttl=LONG) as reply:
                    await reply.write("a")
                    await reply.flush()
                    arrived, released = proxy.hold()
                    await reply.write("b")
                    await asyncio.to_thread(arrived.wait, LONG)
                    scope.cancel()
            assert scope.cancelled_caught and asyncio.all_tasks() == {asyncio.current_task()}
            released.set()
            with pytest.raises(RuntimeError, match="has ended"):
                await reply.write("c")

    asyncio.run(main())
    assert proxy.deliver(proxy.writes[-1]).status == 412
    assert data_until(raftd.WriterLost, log.follow()) == ["a"]


def test_an_interrupt_does_not_wait_for_the_batch_in_flight(proxy: Proxy, proxied: Session, log: Session) -> None:
    with pytest.raises(KeyboardInterrupt), proxied.writer(lease_ttl=LONG) as reply:
        arrived, released = proxy.hold()
        reply.write("a")
        arrived.wait(LONG)
        raise KeyboardInterrupt
    released.set()
    assert data_until(raftd.WriterLost, log.follow()) == []
