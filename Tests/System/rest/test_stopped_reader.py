"""A node whose log goes into a pipe that is full."""

import os
import re
from contextlib import suppress
from signal import SIGHUP

import pytest
from testbed.support.commands import run
from testbed.support.waiting import eventually


def fill(pipe):
    with pytest.raises(BlockingIOError):
        for _ in range(100_000):
            os.write(pipe, b"." * 4096)


def test_a_log_that_nobody_reads_stops_nothing(new_node, tmp_path, cleanup):
    node = new_node()
    node.log = tmp_path / "pipe"
    os.mkfifo(node.log)
    pipe = os.open(node.log, os.O_RDWR | os.O_NONBLOCK)
    cleanup.callback(os.close, pipe)
    fill(pipe)
    node.start()
    eventually("the node to serve", lambda: node.is_ready)
    log = bytearray(os.read(pipe, 1 << 20))
    node.send_signal(SIGHUP)

    def goes_on():
        with suppress(BlockingIOError):
            log.extend(os.read(pipe, 1 << 16))
        return b"reloaded the configuration" in log

    # There is room again, and the next line tells what is missing.
    eventually("the log to go on", goes_on)
    assert re.search(rb"dropped \d+ log lines", log)
    fill(pipe)
    assert node.stop() == 0


def test_a_refusal_ends_also_without_a_reader(programs, cleanup):
    """The reason not to start is worth waiting for, but not for long."""
    unread, pipe = os.pipe2(os.O_NONBLOCK)
    for end in (unread, pipe):
        cleanup.callback(os.close, end)
    fill(pipe)
    os.set_blocking(pipe, True)
    assert run(programs.raftd, "--no-such-flag", stderr=pipe).status == 64
