"""A client of gRPC that does only what a test says: it keeps no deadline, repeats nothing, and reads when asked."""

import socket
import time
from collections import defaultdict

from h2 import events
from h2.config import H2Configuration
from h2.connection import H2Connection
from h2.settings import SettingCodes

PUT, RANGE, WATCH = "/etcdserverpb.KV/Put", "/etcdserverpb.KV/Range", "/etcdserverpb.Watch/Watch"
KEEP_ALIVE, LOCK = "/etcdserverpb.Lease/LeaseKeepAlive", "/v3lockpb.Lock/Lock"
OK, TOO_MANY = (0, ""), (8, "etcdserver: too many requests")


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def message(*fields):
    """Protobuf of numbers and bytes, as fields 1, 2 and so on."""
    return b"".join(
        varint(place << 3) + varint(value)
        if isinstance(value, int)
        else varint(place << 3 | 2) + varint(len(value)) + value
        for place, value in enumerate(fields, 1)
    )


def request(*fields):
    body = message(*fields)
    return len(body).to_bytes(5) + body


class Connection(H2Connection):
    """Goes on with its open streams after GOAWAY (RFC 9113, section 6.8), which h2 takes for the end."""

    is_told_to_go = False
    open_outbound_streams = 0
    """h2 counts them for each new stream, which makes a flood so slow that its first calls time out."""

    def _receive_goaway_frame(self, frame):
        self.is_told_to_go = True
        return [], []


class Channel:
    """One connection. A call is the number of its stream."""

    def __init__(self, node, token=None, window=1 << 24):
        self.socket = socket.create_connection(("127.0.0.1", node.client_port), timeout=90)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.metadata = {"token": token} if token else {}
        self.bodies, self.statuses = defaultdict(bytes), {}
        self.pongs = 0
        self.http2 = Connection(H2Configuration(header_encoding="ascii"))
        self.http2.initiate_connection()
        self.http2.increment_flow_control_window(1 << 30)
        self.set_window(window)

    def close(self):
        self.socket.close()

    def set_window(self, size):
        """The bytes that the node may send on each stream."""
        self.http2.update_settings({SettingCodes.INITIAL_WINDOW_SIZE: size})
        self.settle()

    def start(self, path, data=b"", ends=True, **metadata):
        call = self.http2.get_next_available_stream_id()
        head = {":method": "POST", ":scheme": "http", ":authority": "raftd", ":path": path}
        head |= {"content-type": "application/grpc"} | self.metadata
        self.http2.send_headers(
            call, (head | {name.replace("_", "-"): text for name, text in metadata.items()}).items()
        )
        self.send(call, data, ends)
        return call

    def send(self, call, data, ends=True):
        if self.http2.outbound_flow_control_window < len(data):
            self.wait(lambda: self.http2.outbound_flow_control_window >= len(data))
        if call in self.statuses:
            return
        for start in range(0, len(data), 1 << 14):
            self.http2.send_data(call, data[start : start + (1 << 14)])
        if ends:
            self.http2.end_stream(call)
        self.socket.sendall(self.http2.data_to_send())

    def cancel(self, call):
        self.http2.reset_stream(call, 8)
        self.settle()

    def status(self, call):
        """Its code and its message, once it has ended."""
        self.wait(lambda: call in self.statuses)
        return self.statuses[call]

    def ask(self, *arguments, **more):
        return self.status(self.start(*arguments, **more))

    def settle(self):
        """Until the node has read all that was sent. The answer to one ping may overtake others."""
        for _ in range(2):
            self.http2.ping(bytes(8))
            self.wait(lambda before=self.pongs: self.pongs > before)

    def wait(self, condition):
        deadline = time.monotonic() + 90
        while not condition():
            assert time.monotonic() < deadline, "waited 90 s in vain"
            self.socket.sendall(self.http2.data_to_send())
            data = self.socket.recv(1 << 20)
            assert data, "the node has closed the connection"
            for event in self.http2.receive_data(data):
                self._take(event)

    def _take(self, event):
        if isinstance(event, events.DataReceived):
            self.bodies[event.stream_id] += event.data
        elif isinstance(event, events.PingAckReceived):
            self.pongs += 1
        elif "grpc-status" in (fields := dict(getattr(event, "headers", []))):
            self.statuses[event.stream_id] = int(fields["grpc-status"]), fields.get("grpc-message", "")
