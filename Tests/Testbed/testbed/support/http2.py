"""A client of HTTP/2 for the routes. It sends any fields that a test gives it, and reads when asked."""

from collections import defaultdict

from h2 import events

from .grpc import Channel


class Multiplexer(Channel):
    """One connection. A request is the number of its stream."""

    def __init__(self, node, **options):
        self.heads, self.ended, self.resets = defaultdict(dict), set(), {}
        super().__init__(node, **options)
        self.http2.config.validate_outbound_headers = self.http2.config.normalize_outbound_headers = False

    def open(self, method, path, fields=(), ends=True, authority="localhost"):
        stream = self.http2.get_next_available_stream_id()
        head = [(":method", method), (":scheme", "http"), (":authority", authority), (":path", path), *fields]
        self.http2.send_headers(stream, head, end_stream=ends)
        return stream

    def answer(self, stream):
        """Its status and its body, once it has ended."""
        self.wait(lambda: stream in self.ended or stream in self.resets)
        assert stream in self.ended, f"reset with code {self.resets[stream]}"
        return int(self.heads[stream][":status"]), self.bodies[stream]

    def fetch(self, method, path, fields=(), body=None, **options):
        stream = self.open(method, path, fields, ends=body is None, **options)
        if body is not None:
            self.send(stream, body)
        return self.answer(stream)

    def _take(self, event):
        super()._take(event)
        if isinstance(event, events.ResponseReceived | events.InformationalResponseReceived):
            self.heads[event.stream_id] = dict(event.headers)
        elif isinstance(event, events.StreamEnded):
            self.ended.add(event.stream_id)
        elif isinstance(event, events.StreamReset):
            self.resets[event.stream_id] = event.error_code
