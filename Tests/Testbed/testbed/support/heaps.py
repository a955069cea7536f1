"""The contents of heaps: as clients send them, and as they lie on a node's disk."""

import base64
import hashlib
import http.client
import random
import socket

from testbed.client import Answer
from testbed.ports import LOOPBACK

from .callers import api
from .metrics import metric
from .waiting import eventually

MIB = 1 << 20
QUICK_SWEEPS = "--sweep-interval=1000"
"""Each sweep restarts the unacknowledged chunks of an upload, so the interval must exceed the time to store a chunk."""


def noise(seed, size=5 * MIB // 2):
    """By default more than the largest chunk."""
    return random.Random(seed).randbytes(size)


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def repr_digest(data):
    return f"sha-256=:{base64.b64encode(hashlib.sha256(data).digest()).decode()}:"


def put(node, heap, data, headers=None):
    return api(node).ask("PUT", f"/v1/heaps/{heap}", data, headers)


def get(node, heap, headers=None):
    return api(node).ask("GET", f"/v1/heaps/{heap}", headers=headers)


def delete(node, heap, headers=None):
    return api(node).ask("DELETE", f"/v1/heaps/{heap}", headers=headers)


def compose(caller, heap, *parts, headers=None):
    return caller.ask("POST", f"/v1/heaps/{heap}/compose", json={"parts": parts}, headers=headers)


def store(node, heap, data=None):
    """Writes these bytes, or noise of the heap's own, and returns them."""
    data = noise(heap) if data is None else data
    answer = put(node, heap, data)
    assert answer.status in (200, 201), answer
    return data


def expect(node, heap, data):
    answer = get(node, heap)
    assert answer.status == 200, answer
    assert sha256(answer.body) == sha256(data)


def chunk_files(node):
    return sorted((node.directory / "contents").glob("?" * 64))


def figure(node, name):
    """The metric raftd_contents_`name`."""
    return metric(node, f"contents_{name}")


def wait_holding(size, *nodes):
    """Until the folder of each has finished files of exactly so many bytes."""

    def holds(node):
        return node.disk_bytes("contents") == size and not any((node.directory / "contents").glob("new-*"))

    eventually(f"{size} bytes in each contents/", lambda: all(map(holds, nodes)))


def wait_verdict(node, text):
    """Until /v1/cluster says it. Returns all that it says."""
    return eventually(f"the verdict {text!r}", lambda: text in (told := node.get("/v1/cluster").text) and told)


class Transfer:
    """A request whose head is sent. The test sends the body and reads the answer, each when it likes."""

    def __init__(self, node, method, heap, *headers, is_narrow=False):
        """`is_narrow` keeps the kernel's buffers small at both ends, so that an unread response stalls early."""
        self.socket = socket.socket()
        self.socket.settimeout(90)
        if is_narrow:
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 4000)
        self.socket.connect((LOOPBACK, node.client_port))
        self.send("\r\n".join([f"{method} /v1/heaps/{heap} HTTP/1.1", f"Host: {LOOPBACK}", *headers, "", ""]).encode())

    @classmethod
    def upload(cls, node, heap, size, *headers):
        return cls(node, "PUT", heap, f"Content-Length: {size}", "Expect: 100-continue", *headers)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def send(self, data):
        self.socket.sendall(data)

    def first_status(self):
        """Waits for it, and leaves it unread. It may be 100."""
        return int(self.socket.recv(12, socket.MSG_PEEK).split()[1])

    def answer(self):
        with http.client.HTTPResponse(self.socket) as response:
            response.begin()
            return Answer(response.status, response.read(), None)
