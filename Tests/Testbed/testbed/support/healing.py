"""Lost disks, the health status that reports them, and a load whose acknowledged writes must outlive them."""

import json
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from itertools import cycle

from testbed.client import Access, Answer, Client, NoAnswer, NotSent
from testbed.node import Node
from testbed.recorder import Recorder

from .callers import api
from .heaps import noise
from .waiting import eventually

HEAP_BYTES = 32 << 10
ENTRY_BYTES = 2000
"""Enough for the archiver to take a conversation."""
PAUSE_SECONDS = 0.2
KINDS = ("key", "entry", "heap")


def wipe(*nodes):
    """Kills them, and restarts them with the same flags on empty disks."""
    for node in nodes:
        node.kill()
    for node in nodes:
        node.wipe()
        node.start()


def instance_of(node):
    """The id of its disk."""
    return json.loads((node.directory / "FORMAT").read_text())["instance_id"]


def health(node):
    """`/v1/cluster`; empty while the node does not serve it."""
    answer = node.ask("/v1/cluster", timeout=30)
    return answer.json() if answer and answer.status == 200 else {}


def wait_problem(node, text):
    """Until the health status has a problem with this text. Returns the status."""

    def status_with_problem():
        status = health(node)
        return any(text in problem["message"] for problem in status.get("troubles", [])) and status

    return eventually(f"{node.node_id} to report {text!r}", status_with_problem)


def wait_event(node, text):
    eventually(f"the event {text!r}", lambda: text in json.dumps(health(node).get("events")))


def wait_unready(node, reason):
    eventually(f"/readyz to say {reason}", lambda: (r := node.ask("/readyz")) and r.status == 503 and reason in r.text)


def wait_healthy(nodes, seconds=150):
    """Until exactly these nodes are the voters, and each has all contents and reports a healthy cluster."""

    def is_healthy(node):
        status = health(node)
        return (
            status.get("status") == "healthy"
            and status["fault_tolerance"] == (len(nodes) - 1) // 2
            and {member["node_id"] for member in status["members"]} == {each.node_id for each in nodes}
            and all(member["role"] in ("leader", "follower") for member in status["members"])
        )

    eventually(f"{len(nodes)} healthy voters", lambda: all(map(is_healthy, nodes)), seconds)


def until_served(get, target):
    """Retries a read that an election has failed. `get` is that of a `Caller` or a `Client`."""

    def attempt():
        with suppress(NotSent, NoAnswer):
            answer = get(target)
            return answer.status not in (503, 504) and answer

    return eventually(f"a response for {target}", attempt)


class Workload(Recorder):
    """Puts keys, appends to conversations and uploads heaps, in turn. It records a hash of each value."""

    def __init__(self, token: str | None = None):
        super().__init__()
        self._token = token
        self._prefixes: list[str] = []
        """Of each client's writes, and the name of its conversation."""

    @contextmanager
    def running(self, nodes: list[Node]) -> Iterator[None]:
        """One client for each node. Each has a write of every kind acknowledged before the body runs."""
        clients = {f"load{number}": node for number, node in enumerate(nodes, len(self._prefixes))}
        self._prefixes += clients
        self.jobs = [partial(self._write, prefix, node) for prefix, node in clients.items()]
        wanted = {f"{prefix}-{kind}" for prefix in clients for kind in KINDS}
        with self:
            eventually("writes", lambda: wanted <= {write.name.rpartition("-")[0] for write in self.acknowledged})
            yield

    def verify(self, node: Node) -> None:
        """The node must return every acknowledged write, and each conversation in order and without duplicates."""
        with api(node, self._token).connection() as client:
            read = partial(until_served, client.get)
            found: dict[str, str] = {}
            for prefix in self._prefixes:
                keys = _single_page(read(f"/v1/kv?prefix={prefix}-&values=true&limit=1000"))
                found |= {entry["key"]: entry["value"] for entry in keys}
                entries = _single_page(read(f"/v1/sessions/{prefix}/entries?limit=1000"))
                messages = {entry["data"].rstrip("."): entry["data"] for entry in entries}
                assert len(messages) == len(entries)
                order = [write.name for write in self.acknowledged if write.name.startswith(f"{prefix}-entry-")]
                assert [name for name in messages if name in order] == order, set(order) - messages.keys()
                found |= messages
            lost = self.lost(lambda name: hash(read(f"/v1/heaps/{name}").body if "heap" in name else found.get(name)))
        assert lost == []

    def _write(self, prefix: str, node: Node) -> None:
        with Client(node.client_port, 30, node.site.host, Access(node.authorities, self._token)) as client:
            for number, kind in enumerate(cycle(KINDS)):
                name = f"{prefix}-{kind}-{number}"
                if kind == "key":
                    self.attempt(name, partial(client.put, f"/v1/kv/{name}", name.encode()), hash(name))
                elif kind == "heap":
                    contents = noise(name, HEAP_BYTES)
                    self.attempt(name, partial(client.put, f"/v1/heaps/{name}", contents), hash(contents))
                else:
                    message = name.ljust(ENTRY_BYTES, ".")
                    self.attempt(name, partial(_append, client, prefix, message), hash(message))
                if self.stopping.wait(PAUSE_SECONDS):
                    return


def _append(client: Client, log: str, message: str) -> Answer:
    body = json.dumps({"append": [{"data": message}]}).encode()
    return client.request("POST", f"/v1/sessions/{log}", body, {"Content-Type": "application/json"})


def _single_page(answer):
    assert answer.status == 200 and answer.json()["next"] is None, answer
    return answer.json()["entries"]
