"""Mock nodes that report their cluster's members."""

import json
from contextlib import ExitStack
from dataclasses import dataclass, field

from servers import VERSION, Request, Response, serving


@dataclass(eq=False)
class MockCluster:
    id: str
    stack: ExitStack
    history: list[list["MockNode"]] = field(default_factory=lambda: [[]])
    """The members at each index."""

    @property
    def members(self) -> list["MockNode"]:
        return self.history[-1]

    def add(self) -> "MockNode":
        node = MockNode(self)
        node.url = self.stack.enter_context(serving(node.respond))
        self.history.append([*self.members, node])
        return node

    def remove(self, node: "MockNode") -> None:
        self.history.append([each for each in self.members if each is not node])

    def take_over(self, node: "MockNode") -> None:
        """A new process of this cluster listens at the node's address."""
        node.broken_ports = {request.client_port for request in node.requests}
        node.requests = []
        node.cluster = self
        node.is_dead = False
        self.history.append([*self.members, node])


@dataclass(eq=False)
class MockNode:
    cluster: MockCluster
    url: str = ""
    is_dead: bool = False
    stuck_at: int | None = None
    """The index beyond which it has applied nothing."""
    list_response: Response | None = None
    """Replaces its list of members."""
    requests: list[Request] = field(default_factory=list)
    broken_ports: set[int] = field(default_factory=set)
    """Those of the connections to an earlier process."""

    @property
    def paths(self) -> list[str]:
        return [request.path.partition("?")[0] for request in self.requests]

    def respond(self, request: Request) -> Response:
        if self.is_dead or request.client_port in self.broken_ports:
            self.broken_ports.discard(request.client_port)
            raise ConnectionResetError
        self.requests.append(request)
        index = len(self.cluster.history) - 1 if self.stuck_at is None else self.stuck_at
        members = self.cluster.history[index]
        tag = f"{self.cluster.id}-{index}"
        headers = VERSION | ({"raftd-members": tag} if self in members else {})
        if request.path == "/livez":
            return Response(200, headers | {"raftd-cluster": self.cluster.id})
        if self not in members:
            return Response(503, headers, b'{"error": "not a member", "code": "unavailable"}')
        if request.path != "/v1/members":
            return Response(200, headers, b'{"revision": 1}')
        listed = [{"node_id": each.url, "client_address": each.url.removeprefix("http://")} for each in members]
        document = {"cluster_id": self.cluster.id, "node_id": self.url, "tag": tag, "index": index, "members": listed}
        return self.list_response or Response(200, headers, json.dumps(document).encode())
