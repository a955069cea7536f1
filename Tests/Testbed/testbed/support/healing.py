"""Lost disks, the health status that reports them, and a load whose acknowledged writes must outlive them."""

import json
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from itertools import count

from testbed.client import Access, Client, NoAnswer, NotSent
from testbed.writers import Writers

from .callers import api
from .heaps import noise
from .waiting import eventually

HEAP_BYTES = 32 << 10
ENTRY_BYTES = 2000
"""Enough for the archiver to take a conversation."""
PAUSE_SECONDS = 0.2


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


class Workload:
    """Puts keys, appends to conversations and uploads heaps, in turn. Each write's data follows from its name."""

    def __init__(self, token=None):
        self._token = token
        self._prefixes = (f"load{number}" for number in count())
        self._writers = {}
        """By prefix, which is also the name of the writer's conversation."""

    @property
    def acknowledged(self):
        return sum(len(writers.acknowledged) for writers in self._writers.values())

    @contextmanager
    def running(self, nodes):
        """One client for each node. Each has a write of every kind acknowledged before the body runs."""
        with ExitStack() as stack:
            for node, prefix in zip(nodes, self._prefixes, strict=False):
                connect = partial(Client, node.client_port, 30, node.site.host, Access(node.authorities, self._token))
                writers = Writers(1, connect, partial(self._send, prefix), lambda: PAUSE_SECONDS)
                self._writers[prefix] = stack.enter_context(writers)
            for writers in list(self._writers.values())[-len(nodes) :]:
                eventually("writes", lambda each=writers: len({_kind(w.name) for w in each.acknowledged}) == 3)
            yield

    def verify(self, node):
        """The node must return every acknowledged write, and each conversation in order and without duplicates."""
        with api(node, self._token).connection() as client:
            self._verify(partial(until_served, client.get))

    def _verify(self, read):
        for prefix, writers in self._writers.items():
            names = {kind: [] for kind in _KINDS}
            for write in writers.acknowledged:
                names[_kind(write.name)].append(f"{prefix}-{write.name}")
            keys = _single_page(read(f"/v1/kv?prefix={prefix}-&values=true&limit=1000"))
            values = {entry["key"]: entry["value"] for entry in keys}
            assert [name for name in names["key"] if values.get(name) != name] == []
            entries = [entry["data"] for entry in _single_page(read(f"/v1/sessions/{prefix}/entries?limit=1000"))]
            expected = [_message(name) for name in names["entry"]]
            assert len(entries) == len(set(entries))
            assert [entry for entry in entries if entry in expected] == expected
            assert [name for name in names["heap"] if read(f"/v1/heaps/{name}").body != noise(name, HEAP_BYTES)] == []

    def _send(self, prefix, client, write):
        name = f"{prefix}-{write}"
        if _kind(write) == "key":
            return client.put(f"/v1/kv/{name}", name.encode())
        if _kind(write) == "heap":
            return client.put(f"/v1/heaps/{name}", noise(name, HEAP_BYTES))
        body = json.dumps({"append": [{"data": _message(name)}]}).encode()
        return client.request("POST", f"/v1/sessions/{prefix}", body, {"Content-Type": "application/json"})


_KINDS = ("key", "entry", "heap")


def _kind(write):
    return _KINDS[int(write.rpartition("-")[2]) % len(_KINDS)]


def _message(name):
    return name.ljust(ENTRY_BYTES, ".")


def _single_page(answer):
    assert answer.status == 200 and answer.json()["next"] is None, answer
    return answer.json()["entries"]
