"""The time of a call, and the time of a lease, whatever the machine and the network do."""

import asyncio
import os
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from threading import Event, Thread

import pytest
from raftd import AsyncClient, Client, Unavailable
from virtual import Clock, use_clock


@pytest.fixture
def clock() -> Clock:
    return Clock()


@pytest.fixture
def dripping_url(clock: Clock) -> Iterator[str]:
    """A node whose answer never ends, a byte at a time. Each takes two seconds of the clock."""
    is_over = Event()
    with socket.create_server(("127.0.0.1", 0)) as server:

        def drip(connection: socket.socket) -> None:
            with connection:
                connection.recv(65536)
                connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 1000000000\r\n\r\n")
                while not is_over.wait(0.02):
                    clock.now += 2
                    try:
                        connection.sendall(b"x")
                    except OSError:
                        return

        def accept() -> None:
            while not is_over.is_set():
                try:
                    connection, _ = server.accept()
                except OSError:
                    return
                Thread(target=drip, args=(connection,), daemon=True).start()

        thread = Thread(target=accept, daemon=True)
        thread.start()
        yield f"http://127.0.0.1:{server.getsockname()[1]}"
        is_over.set()
        server.shutdown(socket.SHUT_RDWR)
        thread.join()


def test_an_answer_that_drips_in_takes_no_longer(
    dripping_url: str, clock: Clock, monkeypatch: pytest.MonkeyPatch
) -> None:
    with Client(dripping_url) as client, pytest.raises(Unavailable, match="timed out waiting for a response"):
        use_clock(client, clock, monkeypatch)
        client.get("key")


def test_nor_with_asyncio(dripping_url: str) -> None:
    async def ask() -> None:
        async with AsyncClient(dripping_url, timeout=0.5) as client:
            await client.get("key")

    with pytest.raises(Unavailable):
        asyncio.run(ask())


def test_a_request_that_is_taken_slowly_is_given_up_before_its_end() -> None:
    value, taken, is_over = bytes(40_000_000), [], Event()
    with socket.create_server(("127.0.0.1", 0)) as server:

        def sip() -> None:
            with server.accept()[0] as connection:
                while piece := connection.recv(200_000):
                    taken.append(len(piece))
                    is_over.wait(0.02)

        thread = Thread(target=sip, daemon=True)
        thread.start()
        with Client(f"http://127.0.0.1:{server.getsockname()[1]}", timeout=1) as client, pytest.raises(Unavailable):
            client.put("key", value)
        is_over.set()
        thread.join(60)
    assert sum(taken) < len(value)


SLEEPER = """
import os, signal, sys, time
# A clock that stands still while the machine sleeps, as time.monotonic() does.
clock, slept = time.monotonic, 0.0
time.monotonic = lambda: clock() - slept
from raftd import Client, LeaseLost
with Client(*sys.argv[1:]) as client:
    try:
        with client.lease("asleep", ttl=2) as lease:
            print("sleeps", flush=True)
            before = clock()
            os.kill(os.getpid(), signal.SIGSTOP)
            slept = clock() - before
            try:
                lease.check()
                print("held")
            except LeaseLost:
                print("lost")
    except LeaseLost:
        pass
"""


def test_a_machine_that_slept_has_lost_its_lease(urls: list[str]) -> None:
    process = subprocess.Popen([sys.executable, "-c", SLEEPER, *urls], stdout=subprocess.PIPE, text=True)
    assert process.stdout is not None
    assert process.stdout.readline() == "sleeps\n"
    os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WNOWAIT)
    with Client(*urls) as client, client.lease("asleep", wait=60.0):
        process.send_signal(signal.SIGCONT)
        assert process.communicate()[0] == "lost\n"
