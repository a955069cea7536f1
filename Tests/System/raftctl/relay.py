"""An HTTP relay in front of a node's client port, through which a test observes or falsifies requests."""

from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

from testbed.ports import LOOPBACK, free_ports
from testbed.support.callers import api


class Relay(ThreadingHTTPServer):
    """Runs until `cleanup` ends. Responses announce its address instead of the node's.

    `respond(method, target, body, forward)` returns an `Answer`. `forward(body)` returns that of the node."""

    request_queue_size = 256

    def __init__(self, cleanup, node, respond):
        super().__init__((LOOPBACK, *free_ports(1)), Handler)
        self.node = node
        self.respond = respond
        self.url = f"http://{LOOPBACK}:{self.server_port}"
        cleanup.enter_context(self)
        Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        cleanup.callback(self.shutdown)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def relay(self):
        node = self.server.node
        headers = {name: self.headers[name] for name in ("Content-Type", "Idempotency-Key") if name in self.headers}
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        response = self.server.respond(
            self.command, self.path, body, lambda body: api(node).ask(self.command, self.path, body or None, headers)
        )
        content = response.body.replace(b":%d" % node.client_port, b":%d" % self.server.server_port)
        self.send_response(response.status)
        if response.revision is not None:
            self.send_header("ETag", f'"{response.revision}"')
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_PUT = do_POST = do_DELETE = relay

    def log_message(self, *_):
        pass
