"""The testbed's links have the properties that the other tests rely on."""

import os
import socket
import time
from pathlib import Path
from select import select

import pytest
from testbed.links import Link, Network
from testbed.namespaces import obstacle

pytestmark = [pytest.mark.root, pytest.mark.debian("iproute2")]

PORT = 9000
HEADER_BYTES = 28
"""Of IP and UDP."""


@pytest.fixture
def sockets(network, cleanup):
    """A UDP socket on the first host, connected to one on the second."""
    pair = []
    for site in network.sites[:2]:
        with network.namespace(site).entered():
            pair.append(cleanup.enter_context(socket.socket(type=socket.SOCK_DGRAM)))
        pair[-1].bind((site.host, PORT))
        pair[-1].settimeout(60)
    pair[0].connect(pair[1].getsockname())
    return pair


def test_packets_are_delayed_counted_and_kept_in_order(network, sockets):
    one, other, _ = network.sites
    network.set(one, other, Link(rtt_ms=200, mbit=1, jitter_ms=50, queue_ms=1000))
    packets = [bytes([number]) * (1000 - HEADER_BYTES) for number in range(40)]
    began = time.monotonic()
    for packet in packets:
        sockets[0].send(packet)
    assert [sockets[1].recv(2000) for _ in packets] == packets
    # Load can only add time.
    assert time.monotonic() - began >= 0.1 + 0.32
    assert (network.received_bytes(other), network.received_bytes(one)) == (40_000, 0)


def test_a_held_direction_delivers_its_bytes_and_their_end_later(network, cleanup):
    one, other, _ = network.sites
    network.set_one_way(one, other, Link(), is_held=True)
    with network.namespace(other).entered():
        listener = cleanup.enter_context(socket.create_server((other.host, PORT)))
    with network.namespace(one).entered(), socket.create_connection((other.host, PORT), 60) as sender:
        recipient = cleanup.enter_context(listener.accept()[0])
        sender.sendall(b"held")
        recipient.sendall(b"passed")
        assert sender.recv(10) == b"passed"
    assert select([recipient], [], [], 0.5)[0] == []
    network.set_one_way(one, other, Link())
    assert (recipient.recv(10), recipient.recv(10)) == (b"held", b"")


def test_a_network_leaves_nothing_behind():
    if reason := obstacle():
        pytest.skip(reason)

    def resources():
        return Path("/proc/thread-self/ns/net").readlink(), sorted(os.listdir("/proc/self/fd"))

    before = resources()
    with pytest.raises(KeyError), Network(2):
        assert resources()[0] != before[0]
        raise KeyError
    assert resources() == before
