"""Writes whose entries exceed one request."""

import asyncio
import json
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from uuid import uuid4

import anyio
import pytest
from raftd import (
    AsyncClient,
    Client,
    Message,
    RaftdError,
    Session,
    SessionChanged,
    SessionExtend,
    SessionTruncate,
)
from servers import Request, Response, forward, serving
from testbed.cluster import Cluster
from testbed.node import Node
from testbed.programs import Programs
from testbed.proxy import HTTPProxy

OLD = ["a", "b", "c"]
MANY = list(range(2500))


def data(log: Session) -> list[Any]:
    return [entry.data for entry in log.entries()]


@contextmanager
def old_log(url: str) -> Iterator[Session]:
    with Client(url, timeout=50) as client:
        log = client.session(f"replace/{uuid4()}")
        log.write(append=OLD, set={"title": "Trip"}, ttl=3600)
        yield log


@pytest.fixture
def log(node: Node) -> Iterator[Session]:
    with old_log(node.url) as log:
        yield log


@contextmanager
def interfering(node: Node, action: Callable[[str], object]) -> Iterator[tuple[str, list[bool]]]:
    """A proxy that calls `action` with the stage's path after the first staged part. Also yields, for each discard,
    whether it has found a stage."""
    actions = [action]
    discards: list[bool] = []

    def respond(request: Request) -> Response:
        response = forward(request, node.url)
        if request.method == "DELETE":
            discards.append(bool(json.loads(response.body)["deleted"]))
        elif request.path.endswith("/stage") and actions:
            actions.pop()(f"{request.path}?id={json.loads(request.body)['id']}")
        return response

    with serving(respond) as url:
        yield url, discards


@pytest.fixture(autouse=True)
def patient_discards(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftd._logs.stages.DISCARD_SECONDS", 50)


@pytest.mark.parametrize("start", [0, 2, 3, 9])
@pytest.mark.parametrize("new", [[], ["d"], MANY], ids=len)
def test_a_replacement_keeps_the_prefix_the_state_and_the_ttl(log: Session, start: int, new: list[Any]) -> None:
    assert log.replace(new, start=start).next_index == len(OLD[:start] + new)
    info = log.info()
    assert info and (data(log), info.state, info.ttl) == (OLD[:start] + new, {"title": "Trip"}, 3600)


@pytest.mark.parametrize("start", [0, 1, 2])
@pytest.mark.parametrize("new", [["d"], MANY], ids=len)
def test_a_trimmed_log_can_be_replaced(log: Session, start: int, new: list[Any]) -> None:
    log.trim(2)
    log.replace(new, start=start)
    assert data(log) == new


def test_a_feed_can_report_it_as_one_change(node: Node, log: Session) -> None:
    revision = log.replace(MANY, start=1).revision
    with Client(node.url) as client, client.feed(sessions=log.name, from_revision=revision, expand=False) as feed:
        assert next(feed) == SessionTruncate(log.name, 1, revision)
        assert next(feed) == SessionExtend(log.name, 1, 2501, revision)


@pytest.mark.parametrize("lost", [1, 3])
def test_a_lost_response_duplicates_nothing(node: Node, log: Session, lost: int) -> None:
    with HTTPProxy(node.client_port) as proxy, Client(proxy.url, timeout=50) as client:
        proxy.to_pass, proxy.to_lose = lost, 1
        assert client.session(log.name).append_new([Message(n, str(n)) for n in MANY]) == len(MANY)
    assert (data(log), proxy.to_lose) == (OLD + MANY, 0)


def test_a_failed_condition_discards_the_stage(node: Node, log: Session) -> None:
    with interfering(node, lambda _: log.append_message("d")) as (url, discards), Client(url, timeout=50) as client:
        with pytest.raises(SessionChanged):
            client.session(log.name).replace(MANY, if_revision=log.write().revision)
        assert (data(log), discards) == ([*OLD, "d"], [True])


def test_a_log_that_is_deleted_meanwhile_is_not_revived(node: Node, log: Session) -> None:
    with interfering(node, lambda _: log.delete()) as (url, _), Client(url, timeout=50) as client:
        with pytest.raises(SessionChanged):
            client.session(log.name).replace(MANY, if_exists=True)
        assert log.info() is None


def test_it_starts_again_if_the_stage_is_lost_or_the_log_ends_elsewhere(node: Node, log: Session) -> None:
    def evict(path: str) -> None:
        forward(Request("DELETE", path, {}, b"", 0), node.url)

    for action, kept in [(evict, 3), (lambda _: log.write(truncate=1), 1)]:
        with interfering(node, action) as (url, _), Client(url, timeout=50) as client:
            client.session(log.name).replace(MANY, start=3)
        assert data(log) == OLD[:kept] + MANY


async def test_a_cancellation_discards_the_stage(node: Node, log: Session) -> None:
    scope = anyio.CancelScope()
    loop = asyncio.get_running_loop()
    with interfering(node, lambda _: loop.call_soon_threadsafe(scope.cancel)) as (url, discards):
        async with AsyncClient(url, timeout=50) as client:
            with scope:
                await client.session(log.name).replace(MANY)
    assert (data(log), discards) == (OLD, [True])


@pytest.mark.parametrize(
    ("flag", "fitting", "rejected", "message"),
    [
        ("--max-append-size=64KiB", ["x" * 30_000] * 9, [*MANY, "x" * 70_000], "max-append-size"),
        ("--max-state-size=1MiB", MANY[:1001], ["x" * 2000] * 2000, "max-state-size"),
    ],
)
def test_limits_of_a_cluster(
    programs: Programs, tmp_path: Path, flag: str, fitting: list[Any], rejected: list[Any], message: str
) -> None:
    with Cluster.on_free_ports(programs, tmp_path, [flag, "--archive-after=never"], count=1) as cluster:
        cluster.start()
        with old_log(cluster.nodes[0].url) as log:
            with pytest.raises(RaftdError, match=message):
                log.replace(rejected)
            assert data(log) == OLD
            log.replace(fitting)
            assert data(log) == fitting
