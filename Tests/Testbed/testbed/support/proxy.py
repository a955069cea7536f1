"""A TCP proxy in front of a client port, which clients are led to because it rewrites the node's announced address."""

import socket
import struct
import threading
import time
from contextlib import suppress
from socketserver import BaseRequestHandler, ThreadingTCPServer

from testbed.ports import LOOPBACK, free_ports


class Proxy(ThreadingTCPServer):
    """`on_upload` is called at the start of each PUT, and returns an offset in the request and what happens there.

    That is "cut", "stall", "lose the response", a function to call, or None.
    """

    daemon_threads = True

    def __init__(self, node, on_upload):
        (port,) = free_ports(1)
        super().__init__((LOOPBACK, port), Connection)
        self.target = (LOOPBACK, node.client_port)
        self.on_upload = on_upload
        self.address = f"{LOOPBACK}:{port}"
        self.hidden = f"{LOOPBACK}:{node.client_port}"
        assert len(self.address) == len(self.hidden)
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


class Connection(BaseRequestHandler):
    def handle(self):
        self.fault = None
        with socket.create_connection(self.server.target, 30) as node:
            responses = threading.Thread(target=self.forward_responses, args=(node,), daemon=True)
            responses.start()
            with suppress(OSError):
                self.forward_requests(node)
            with suppress(OSError):
                node.shutdown(socket.SHUT_RDWR)
            responses.join()
        self.request.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.request.close()

    def forward_requests(self, node):
        left = None
        while data := self.request.recv(1 << 16):
            if data.startswith(b"PUT /"):
                left, self.fault = self.server.on_upload()
            if left is not None and (left := left - len(data)) < 0:
                node.sendall(data[:left])
                data, left = data[left:], None
                if self.fault == "cut":
                    return
                if self.fault == "stall":
                    time.sleep(0.1)
                elif callable(self.fault):
                    self.fault()
            node.sendall(data)

    def forward_responses(self, node):
        with suppress(OSError):
            while (data := node.recv(1 << 16)) and self.fault != "lose the response":
                self.request.sendall(data.replace(self.server.hidden.encode(), self.server.address.encode()))
        with suppress(OSError):
            self.request.shutdown(socket.SHUT_RD)
