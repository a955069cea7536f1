"""raftd without ports: one client, on stdin and stdout. Each request is answered by a line with its id."""

import json
import os
import socket
from contextlib import closing
from signal import SIGINT, SIGTERM
from threading import Thread

import pytest
from testbed.support.waiting import eventually

from .stdio import StdioNode, pipes, sockets


@pytest.fixture
def stdio(programs, tmp_path, cleanup):
    """Starts a `StdioNode`."""

    def make(kind=pipes, stdin=None, stdout=None, flags=()):
        node = StdioNode(programs.raftd, tmp_path, stdin or kind(), stdout or kind(), flags)
        return cleanup.enter_context(closing(node))

    return make


def reading(path):
    return os.open(path, os.O_RDONLY), None


def writing(path):
    return None, os.open(path, os.O_WRONLY | os.O_CREAT, 0o600)


def ping(number, end="\n"):
    return f'{{"jsonrpc":"2.0","id":{number},"method":"ping"}}{end}'


def ids(text):
    return [json.loads(line).get("id") for line in text.splitlines()]


def expect_pong(node):
    node.say(ping(1))
    assert ids(node.line()) == [1]


@pytest.mark.parametrize("kind", [pipes, sockets])
def test_what_is_asked_is_answered_and_the_end_of_input_ends_it(stdio, kind):
    node = stdio(kind)
    # Before it can have a leader.
    expect_pong(node)
    node.say("\n\r\n" + ping(2) + ping(3, end="\r\n"))
    assert [ids(node.line()), ids(node.line())] == [[2], [3]]
    node.say(ping(4) + ping(5, end=""))
    node.input.close()
    assert ids(node.rest()) == [4, 5]
    assert node.wait() == 0
    assert "stopped" in node.logged


@pytest.mark.smoke
def test_one_socket_may_be_both(stdio):
    ours, theirs = sockets()
    node = stdio(stdin=(theirs, os.dup(ours)), stdout=(os.dup(ours), theirs))
    expect_pong(node)
    with socket.socket(fileno=ours) as end:
        end.shutdown(socket.SHUT_WR)
    assert node.rest() == ""
    assert node.wait() == 0


def test_files_may_be_both(node_clock, stdio, tmp_path):
    """Everything is there at once, the end too, in a directory that is new."""
    numbers = list(range(1, 2001))
    (tmp_path / "in").write_text("".join(map(ping, numbers)))
    with node_clock.at_speed(0.1):
        assert stdio(stdin=reading(tmp_path / "in"), stdout=writing(tmp_path / "out")).wait() == 0
    assert ids((tmp_path / "out").read_text()) == numbers


def test_an_empty_input_ends_it(stdio):
    assert stdio(stdin=reading(os.devnull), stdout=writing(os.devnull)).wait() == 0


@pytest.mark.parametrize("signal", [SIGTERM, SIGINT])
def test_a_signal_ends_it_in_order(stdio, signal):
    node = stdio()
    expect_pong(node)
    node.process.send_signal(signal)
    assert node.rest() == ""
    assert node.wait() == 0
    assert "stopped" in node.logged


@pytest.mark.parametrize("kind", [pipes, sockets])
def test_a_client_that_reads_no_more_ends_it(stdio, kind):
    node = stdio(kind)
    node.output.close()
    node.say(ping(1))
    assert node.wait() == 0
    assert "stopped" in node.logged


def test_answers_that_cannot_be_written_are_a_failure(stdio):
    node = stdio(stdout=writing("/dev/full"))
    node.say(ping(1))
    assert node.wait() == 1
    assert node.logged.endswith("write to stdout: no space left on device (ENOSPC)\n")


def test_a_line_that_is_too_long_is_skipped(stdio):
    node = stdio(flags=["--max-value-size", "1KiB"])
    long = "x" * (1 << 20)
    node.say(f'{long}\n{ping(1)}{{"params":"{long}","id":2}}\n{ping(3)}')
    for number in [None, 1, 2, 3]:
        assert ids(node.line()) == [number]


@pytest.mark.extended
def test_who_does_not_read_is_not_read_from(stdio):
    """Requests whose answers are not taken stay with the client, and cost the node no memory."""
    node = stdio()
    count = 150_000
    samples = []

    def ask():
        node.say("".join(map(ping, range(count))))
        node.input.close()

    def stands_still():
        samples.append(node.bytes_read)
        # Twice a second, the check of the data directory wakes the event loop, which reads 8 bytes for that.
        return samples[-1] > 1 << 20 and len(samples) >= 20 and samples[-1] - samples[-20] < 1024

    Thread(target=ask, daemon=True).start()
    eventually("the node to stop reading", stands_still)
    # The kernel and the node together hold far less.
    assert node.bytes_read < 4 << 20
    assert len(node.rest().splitlines()) == count
    assert node.wait() == 0


def test_the_directory_is_waited_for_and_its_holder_named(node_clock, stdio, tmp_path):
    first = stdio()
    expect_pong(first)
    second = stdio()
    assert second.wait() == 1
    assert second.logged == (
        f"{tmp_path}/sessions is in use by process {first.process.pid}: stop it, or share one node over HTTP: start a "
        "single raftd --http-port PORT and point clients at http://HOST:PORT/mcp\n"
    )
    with node_clock.slowed():
        third = stdio()
        third.say(ping(3))
        first.input.close()
    assert ids(third.line()) == [3]
