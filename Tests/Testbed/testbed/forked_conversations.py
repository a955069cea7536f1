"""A large state of conversations and their forks, whose messages are a function of their names."""

import json
from concurrent.futures import ThreadPoolExecutor
from hashlib import sha256

from .node import Node, NodeFailure

MESSAGES = 200
FORK_POINTS = (50, 200)
FORK_MESSAGES = 25
MESSAGE_BYTES = 4000
TIMEOUT_SECONDS = 120.0


class ForkedConversations:
    """Each conversation and its two forks have 1 MB of distinct messages, and 2 MB when read."""

    def __init__(self, megabytes: int):
        self.names = [f"chat-{number}" for number in range(megabytes)]
        self._deleted: set[str] = set()

    def write(self, node: Node) -> None:
        def write_one(name: str) -> None:
            append(node, name, _messages(name, MESSAGES))
            for point in FORK_POINTS:
                fork = f"{name}-at-{point}"
                send(node, "POST", f"/v1/sessions/{name}/fork", {"to": fork, "through": point - 1})
                append(node, fork, _messages(fork, FORK_MESSAGES))

        with ThreadPoolExecutor(2) as pool:
            list(pool.map(write_one, self.names))

    def delete_some(self, node: Node) -> str:
        """Deletes every hundredth conversation and its longer fork. Returns a text that only those contained."""
        for name in self.names[::100]:
            for log in (name, f"{name}-at-{FORK_POINTS[-1]}"):
                send(node, "DELETE", f"/v1/sessions/{log}")
                self._deleted.add(log)
        return _messages(self.names[0], MESSAGES)[FORK_POINTS[0]][:64]

    def verify(self, nodes: list[Node]) -> list[str]:
        """The violations. Reads every log once, from the nodes in turn."""
        violations = []
        for number, name in enumerate(self.names):
            node = nodes[number % len(nodes)]
            logs = {name: _messages(name, MESSAGES)}
            for point in FORK_POINTS:
                fork = f"{name}-at-{point}"
                logs[fork] = logs[name][:point] + _messages(fork, FORK_MESSAGES)
            for log, messages in logs.items():
                response = node.get(f"/v1/sessions/{log}/entries?limit=1000")
                found = [entry["data"] for entry in response.json().get("entries", [])]
                if found != ([] if log in self._deleted else messages):
                    violations.append(f"{node.node_id} has a wrong {log}: {response.code}, {len(found)} messages")
        return violations


def send(node: Node, method: str, path: str, body: dict | None = None, headers: dict[str, str] | None = None) -> dict:
    """A request with JSON in both directions. Raises NodeFailure if it is rejected."""
    encoded = None if body is None else json.dumps(body).encode()
    with node.client(node.client_port, TIMEOUT_SECONDS) as client:
        response = client.request(method, path, encoded, {"Content-Type": "application/json"} | (headers or {}))
    if response.status != 200:
        raise NodeFailure(f"{node.node_id} rejects {method} {path}: {response.status} {response.text}")
    return response.json()


def append(node: Node, log: str, messages: list[str]) -> None:
    send(node, "POST", f"/v1/sessions/{log}", {"append": [{"data": message} for message in messages]})


def _messages(log: str, count: int) -> list[str]:
    return [sha256(f"{log} {index}".encode()).hexdigest().ljust(MESSAGE_BYTES, ".") for index in range(count)]
