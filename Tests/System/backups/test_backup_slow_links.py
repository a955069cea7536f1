"""Transfers between raftctl and a node that take longer than --timeout, but keep advancing."""

import os
import socket
import time

import pytest
from testbed.proxy import Proxy
from testbed.support.callers import api
from testbed.support.heaps import noise, store

PIECE = 5_000
SIZE = 50 * PIECE


class SlowSocket(socket.socket):
    """Sends SIZE bytes in at least 5 s."""

    def sendall(self, data, flags=0):
        for start in range(0, len(data), PIECE):
            if start:
                time.sleep(0.11)
            super().sendall(data[start : start + PIECE], flags)


class SlowProxy(Proxy):
    def finish_request(self, client, address):
        super().finish_request(SlowSocket(fileno=os.dup(client.fileno())), address)


@pytest.mark.extended
@pytest.mark.parametrize("command", ["backup", "export"])
def test_a_slow_download_may_outlast_the_timeout(raftctl, node, tmp_path, command):
    if command == "backup":
        store(node, "heap", noise(1, SIZE))
    else:
        assert api(node).put("key", b"x" * SIZE).status == 201
    with SlowProxy(node.client_port, hides_target=True) as proxy:
        raftctl(command, "file", "--endpoints", proxy.url, "--timeout", 3)
        assert proxy.received > SIZE
    assert (tmp_path / "file").stat().st_size > SIZE
