"""A mock OpenAI-compatible endpoint, whose replies a test writes token by token."""

import json
from collections import defaultdict
from contextlib import suppress
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from select import select

KEY = "test-key"
NAME = "mock-1"
CONTEXT = 3000
"""The characters of all messages of a request."""


@dataclass
class Reply:
    """Every request gets all events from the start."""

    status: int = 200
    events: list[str | None] = field(default_factory=list)
    """None closes the connection."""
    requests: list[dict] = field(default_factory=list)
    connections: set[object] = field(default_factory=set)

    def say(self, *tokens: str) -> None:
        self.events += [json.dumps({"choices": [{"delta": {"content": each}}]}, ensure_ascii=False) for each in tokens]

    def finish(self, *tokens: str) -> None:
        self.say(*tokens)
        self.events += ['{"choices": [{"delta": {}, "finish_reason": "stop"}]}', '{"choices": []}', "[DONE]", None]


class Model(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.replies: dict[str, Reply] = defaultdict(Reply)
        """By question."""
        self.settings = {"CHAT_MODEL_URL": f"http://127.0.0.1:{self.server_port}/v1", "CHAT_API_KEY": KEY}


class Handler(BaseHTTPRequestHandler):
    server: Model

    def do_GET(self) -> None:
        self.begin("/v1/models", 200)
        self.wfile.write(json.dumps({"data": [{"id": NAME}]}).encode())

    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        reply = self.server.replies[request["messages"][-1]["content"]]
        reply.requests.append(request)
        if sum(len(message["content"]) for message in request["messages"]) >= CONTEXT:
            self.begin("/v1/chat/completions", 400)
            self.wfile.write(b'{"error": {"message": "the request exceeds the available context size"}}')
            return
        reply.connections.add(self)
        with suppress(OSError):
            self.begin("/v1/chat/completions", reply.status)
            self.stream(reply)
        reply.connections.remove(self)

    def begin(self, path: str, status: int) -> None:
        is_authorized = self.headers["Authorization"] == f"Bearer {KEY}"
        self.send_response_only(404 if self.path != path else status if is_authorized else 401)
        self.end_headers()

    def stream(self, reply: Reply) -> None:
        sent = 0
        # The connection is readable once the client has closed it.
        while not select([self.connection], [], [], 0.02)[0]:
            for event in reply.events[sent:]:
                if event is None:
                    return
                self.wfile.write(f": comment\n\ndata: {event}\n\n".encode())
                sent += 1
