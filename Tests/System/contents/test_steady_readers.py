"""Clients that need minutes to read what the kernel has queued for them."""

import select
import time
from contextlib import closing
from http.client import HTTPResponse

import pytest
from h2.events import DataReceived
from testbed.support.heaps import MIB, Transfer, noise, store
from testbed.support.http2 import Multiplexer

SPEED = 10
BYTES_PER_SECOND = 24_000


class HTTP2Download(Multiplexer):
    """Like most clients, it updates its window when it has read half of it."""

    def __init__(self, node, window):
        super().__init__(node, window=window)
        self.stream = self.open("GET", "/v1/heaps/large")

    def read(self, count):
        self.socket.sendall(self.http2.data_to_send())
        for event in self.http2.receive_data(self.socket.recv(count)):
            self._take(event)

    def _take(self, event):
        super()._take(event)
        if isinstance(event, DataReceived):
            self.http2.acknowledge_received_data(event.flow_controlled_length, event.stream_id)


def is_reset(connection):
    poll = select.poll()
    poll.register(connection, select.POLLHUP)
    return bool(poll.poll(0))


def seconds_on(node_clock):
    """Counts the node's seconds."""
    with node_clock.at_speed(SPEED):
        for second in range(3000):
            start = time.monotonic()
            yield second
            time.sleep(1 / SPEED)
            if (time.monotonic() - start) * SPEED > 10:
                pytest.skip("the test was paused, so its clients did not read steadily")
    pytest.fail("a client that reads nothing is still connected")


@pytest.mark.parametrize("seconds", [50, pytest.param(300, marks=pytest.mark.extended)])
def test_only_a_client_that_reads_nothing_is_reset(node_clock, node, cleanup, seconds):
    data = store(node, "large", noise(1, 8 * MIB))
    # The smaller window is exhausted before the socket is full.
    downloads = [cleanup.enter_context(closing(HTTP2Download(node, window))) for window in (3 * MIB, 16 * MIB)]
    steady, silent = (cleanup.enter_context(Transfer(node, "GET", "large", is_narrow=flag)) for flag in (False, True))
    response = cleanup.enter_context(HTTPResponse(steady.socket))
    response.begin()
    received = bytearray()
    with closing(seconds_on(node_clock)) as clock:
        while next(clock) < seconds or not is_reset(silent.socket):
            received += response.read(BYTES_PER_SECOND)
            for download in downloads:
                download.read(BYTES_PER_SECOND)
    assert received + response.read() == data
    for download in downloads:
        assert download.answer(download.stream) == (200, data)
