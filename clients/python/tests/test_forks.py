"""Clients in programs that fork, as servers and queues of jobs do after they have loaded the program."""

import multiprocessing
import os
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from math import inf
from multiprocessing.queues import Queue

import pytest
from raftd import Client, Lease, LeaseLost

FORK = multiprocessing.get_context("fork")
WORKERS = 4


def in_children(work: Callable[[int], object]) -> list[object]:
    """What `work` returns in each of some forked processes, which run at once."""
    gate, answers = FORK.Barrier(WORKERS), FORK.Queue()

    def run(number: int, answers: "Queue[tuple[int, object]]") -> None:
        gate.wait()
        answers.put((number, work(number)))

    children = [FORK.Process(target=run, args=(number, answers)) for number in range(WORKERS)]
    for child in children:
        child.start()
    found = dict(answers.get(timeout=60.0) for _ in children)
    for child in children:
        child.join()
    return [found[number] for number in range(WORKERS)]


def test_each_process_gets_its_own_answers(urls: list[str]) -> None:
    with Client(*urls[:1]) as client:
        for number in range(WORKERS):
            client.put(f"forks/{number}", str(number))

        def read(number: int) -> set[str]:
            client.put(f"forks/by/{number}", f"by {number}")
            found = [client.get(f"forks/{number}") for _ in range(20)]
            return {"" if each is None else each.value.decode() for each in found}

        for _ in range(5):
            assert client.get("forks/0") is not None
            assert in_children(read) == [{str(number)} for number in range(WORKERS)]
        assert [each.value.decode() for each in client.list("forks/by/")] == [f"by {n}" for n in range(WORKERS)]


def test_a_watch_goes_on_in_each_process(urls: list[str]) -> None:
    with Client(*urls) as client, client.watch("forked watch") as changes:
        client.put("forked watch", "0")
        assert next(changes).value == b"0"
        seen = FORK.Queue()
        child = FORK.Process(target=lambda: seen.put([next(changes).value for _ in range(2)]))
        child.start()
        for value in ("1", "2"):
            client.put("forked watch", value)
        assert [next(changes).value for _ in range(2)] == [b"1", b"2"]
        assert seen.get(timeout=60.0) == [b"1", b"2"]
        child.join()


def test_a_child_neither_renews_nor_ends_a_lease(urls: list[str]) -> None:
    """It leaves the body of the `with`, too."""
    with Client(*urls) as client:
        parent = os.getpid()
        with client.lease("forked", ttl=600) as lease:
            if (child := os.fork()) > 0:
                assert os.waitpid(child, 0)[1] == 0
                client.put("forked", "", lease=lease)
                lease.check()
        if os.getpid() != parent:
            os._exit(0)
        assert client.holder("forked") is None


def test_names_of_owners_belong_to_one_process(urls: list[str]) -> None:
    with Client(*urls) as client:

        def hold(number: int) -> str:
            with client.lease(f"named/{number}"):
                holder = client.holder(f"named/{number}")
                return "" if holder is None else holder.owner

        assert len(set(in_children(hold))) == WORKERS


def write(urls: list[str], lease: Lease | str, key: str) -> str:
    """In another process."""
    if isinstance(lease, Lease):
        lease._end = -inf
    with Client(*urls) as client:
        try:
            client.put(key, "", lease=lease)
        except LeaseLost:
            return "lost"
        return "written"


@pytest.mark.parametrize("method", ["fork", "spawn"])
def test_a_lease_can_be_handed_to_another_process(urls: list[str], method: str) -> None:
    """The other process sees no renewals, so it must not judge the TTL by its own clock."""
    with Client(*urls) as client, ProcessPoolExecutor(1, multiprocessing.get_context(method)) as pool:
        with client.lease(f"handed {method}", ttl=600) as lease:
            assert pool.submit(write, urls, lease, "handed").result() == "written"
            assert pool.submit(write, urls, lease.claim, "handed").result() == "written"
        assert pool.submit(write, urls, lease, "handed").result() == "lost"
        assert pool.submit(write, urls, lease.claim, "handed").result() == "lost"
