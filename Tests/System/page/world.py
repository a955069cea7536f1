"""Three nodes, what they hold, and a browser that looks at them."""

import json
import re
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from urllib.parse import quote

from playwright.sync_api import Browser, ConsoleMessage, Page
from testbed.client import Client
from testbed.cluster import Cluster
from testbed.node import Node, NodeFailure

from .transcripts import CLAUDE

DESKTOP = {"width": 1200, "height": 800}
PHONE = {"width": 360, "height": 740}
HOSTILE = "<img src=x onerror=alert(1)>\u202e\u0007"
"""A name that is markup, turns the reading direction, and rings a bell."""
LONG_NUMBER = "12345678901234567890"
MANY = "many/"
KEYS_PER_TRANSACTION = 128
WRITERS = 8
HANG_MILLISECONDS = 90_000


@dataclass
class World:
    cluster: Cluster
    browser: Browser
    complaints: list[str] = field(default_factory=list)
    """What no page may do: errors, dialogs, and requests to elsewhere."""
    expects_refusals: bool = False
    """True after `kill`: 503 is the right answer without a majority, and of a node that reads its log."""

    def open(
        self, view: str = "cluster", node: Node | None = None, report: dict | None = None, **options: object
    ) -> Page:
        """The page of a node in a window of its own. `report` replaces the node's `/v1/cluster`."""
        node = node or self.cluster.nodes[0]
        page = self.browser.new_context(**({"viewport": DESKTOP} | options)).new_page()
        page.set_default_timeout(HANG_MILLISECONDS)
        page.on("console", self._judge_console)
        page.on("pageerror", lambda error: self._judge(str(error)))
        page.on("dialog", lambda dialog: (self._judge(f"a dialog: {dialog.message}"), dialog.dismiss()))
        page.on("request", lambda request: self._judge_address(request.url, node))
        if report:
            page.route("**/v1/cluster", lambda route: route.fulfill(json=report))
        page.goto(f"{node.url}/ui#{view}")
        return page

    def kill(self, *nodes: Node) -> None:
        self.expects_refusals = True
        for node in nodes:
            node.kill()

    def _judge_console(self, message: ConsoleMessage) -> None:
        # A log may be deleted or truncated, or lose its writer, just before its stream opens.
        is_race = "/stream?" in message.location["url"] and re.search("status of (404|409|410)", message.text)
        if message.type == "error" and not is_race:
            self._judge(message.text)

    def _judge(self, complaint: str) -> None:
        # The browser itself reports each request that a lost node does not answer.
        if "net::ERR_" not in complaint and not (self.expects_refusals and "status of 503" in complaint):
            self.complaints.append(complaint)

    def _judge_address(self, address: str, node: Node) -> None:
        if not address.startswith((f"{node.url}/", f"blob:{node.url}/", "data:")):
            self.complaints.append(f"a request to {address}")

    def allow_status(self, status: int) -> None:
        """Forgets the browser's reports of responses that the test has provoked."""
        self.complaints = [complaint for complaint in self.complaints if f"status of {status}" not in complaint]

    def close(self) -> None:
        """All windows; and all members run again."""
        for context in self.browser.contexts:
            context.close()
        lost = [node for node in self.cluster.nodes if not node.is_running]
        if lost:
            self.cluster.start(lost)
            self.cluster.wait_ready()


class Filler:
    """Writes through one node."""

    def __init__(self, node: Node):
        self._client = Client(node.client_port, timeout=30.0)

    def write(self, method: str, path: str, body: object, headers: dict[str, str] | None = None) -> bytes:
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        answer = self._client.request(method, path, data, {"Content-Type": "application/json"} | (headers or {}))
        if answer.status >= 300:
            raise NodeFailure(f"{method} {path} was answered {answer.status}: {answer.body.decode()}")
        return answer.body

    def lease(self, name: str, owner: str, ttl: float, value: str = "") -> int:
        """Returns its fencing token."""
        body = self.write("PUT", f"/v1/leases/{quote(name, safe='')}", {"owner": owner, "ttl": ttl, "value": value})
        return int(json.loads(body)["token"])

    def heap(self, name: str, contents: bytes | None = None, tags: dict[str, str] | None = None) -> None:
        path = f"/v1/heaps/{quote(name, safe='')}"
        if contents is not None:
            self.write("PUT", path, contents)
        if tags:
            self.write("PUT", f"{path}/tags", tags)

    def key(self, key: str, value: bytes, ttl: float | None = None) -> None:
        self.write("PUT", f"/v1/kv/{quote(key, safe='')}{f'?ttl={ttl}' if ttl else ''}", value)

    def keys(self, keys: list[str], ttl: float | None = None) -> None:
        """At most KEYS_PER_TRANSACTION."""
        puts = [{"put": {"key": key, "value": "x"}} for key in keys]
        self.write("POST", f"/v1/txn{f'?ttl={ttl}' if ttl else ''}", {"then": puts})

    def entries(self, session: str, count: int, code: Callable[[int], str] = "step({})".format) -> None:
        for number in range(count):
            entry = {"code": code(number), "output_heap": f"{session}-{number}"}
            self.write("POST", f"/v1/sessions/{quote(session, safe='')}/entries", entry)

    def messages(self, session: str, *messages: object, **more: object) -> None:
        body = {"append": [{"data": message} for message in messages], **more}
        self.write("POST", f"/v1/sessions/{quote(session, safe='')}", body)

    def fork(self, session: str, to: str, through: int) -> None:
        self.write("POST", f"/v1/sessions/{session}/fork", {"to": to, "through": through})


def write_each(node: Node, names: list[str], write: Callable[[Filler, str], None]) -> None:
    """Concurrently, so that the writes share fsyncs."""

    def write_share(writer: int) -> None:
        filler = Filler(node)
        for name in names[writer::WRITERS]:
            write(filler, name)

    with ThreadPoolExecutor(WRITERS) as writers:
        list(writers.map(write_share, range(WRITERS)))


def fill(node: Node) -> None:
    """Some of everything, also what a page could stumble over."""
    filler = Filler(node)
    workers = {f"agents/worker-{number:03}": f"10.0.0.{number}:8000".encode() for number in range(150)}
    write_each(node, list(workers), lambda filler, key: filler.key(key, workers[key]))
    filler.key("agents/worker-007/state", b'{"step":"embed","done":[]}')
    filler.key("config/model", f'{{"name":"small","seed":{LONG_NUMBER},"stop":["\\n"]}}'.encode())
    filler.key("config/prompt", "Sei höflich. 日本語も。\nSecond line.".encode())
    filler.key("config/weights", bytes(range(256)))
    filler.key("config/large", b"0123456789abcdef" * 65536)
    filler.key(f"hostile/{HOSTILE}", HOSTILE.encode())
    filler.entries("alpha", 4, "batch = load('part-{}')\nprint(len(batch))".format)
    filler.fork("alpha", "beta", 2)
    filler.entries("beta", 2, "model.fit(batch, depth={})".format)
    filler.fork("alpha", "gamma", 3)
    filler.entries("alpha", 1)
    filler.entries("gamma", 2)
    filler.fork("beta", "delta", 3)
    filler.entries("delta", 2)
    filler.entries("beta", 1)
    filler.fork("gamma", "epsilon", 5)
    filler.entries("alpha", 2)
    filler.entries("long", 120)
    filler.messages("chat", *CLAUDE, set={"title": "Packing for Oslo"}, ttl=30 * 86400)
    filler.entries(HOSTILE, 1, lambda number: HOSTILE)
    for number in range(12):
        tags = {"kind": ("training", "evaluation")[number % 2], "owner": ("alpha", "beta", "gamma")[number % 3]}
        filler.heap(f"heap-{number:02}", None if number % 4 else b"saved state", tags)
    filler.heap(f"{HOSTILE}-0", HOSTILE.encode(), {HOSTILE: HOSTILE})
    for number in range(4):
        filler.lease(f"task-{number}", f"worker-{number}", 3600, f"10.0.0.{number}:8000")


def fill_many(node: Node, count: int) -> None:
    """So many keys side by side, by several writers, since each waits for the disk."""

    def write(writer: int) -> None:
        filler = Filler(node)
        for start in range(writer * KEYS_PER_TRANSACTION, count, WRITERS * KEYS_PER_TRANSACTION):
            numbers = range(start, min(start + KEYS_PER_TRANSACTION, count))
            filler.keys([f"{MANY}{number:07}" for number in numbers])

    with ThreadPoolExecutor(WRITERS) as writers:
        list(writers.map(write, range(WRITERS)))
