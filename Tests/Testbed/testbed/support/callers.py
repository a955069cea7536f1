"""Requests to a port, each on a connection of its own."""

from dataclasses import dataclass, replace
from json import dumps

from testbed.client import Access, Client
from testbed.ports import LOOPBACK


@dataclass(frozen=True)
class Caller:
    port: int
    access: Access = Access()
    host: str = LOOPBACK

    def having(self, **access):
        """The same caller with other fields of `Access`."""
        return replace(self, access=replace(self.access, **access))

    def connection(self):
        return Client(self.port, timeout=90, host=self.host, access=self.access)

    def ask(self, method, target, body=None, headers=None, json=None):
        """Raises NotSent or NoAnswer."""
        usual = {} if self.access.authorities else {"Connection": "close"}
        if json is not None:
            body, usual["Content-Type"] = dumps(json), "application/json"
        with self.connection() as client:
            return client.request(
                method, target, body.encode() if isinstance(body, str) else body, usual | (headers or {})
            )

    def put(self, key, value, headers=None):
        return self.ask("PUT", f"/v1/kv/{key}", value, headers)

    def get(self, key, stale=False):
        return self.ask("GET", f"/v1/kv/{key}{'?consistency=stale' if stale else ''}")

    def change(self, kind, **document):
        """Asks for a change of the cluster: join, leave, replace or transfer."""
        return self.ask("POST", f"/raft/{kind}", json=document)

    def curl(self, target):
        """The command that prints a stream."""
        words = ["curl", "-q", "-sS", "--no-buffer", "--include", "--http1.1", "--noproxy", "*", "--max-time", "120"]
        for name, value in self.access.headers.items():
            words += ["--header", f"{name}: {value}"]
        if self.access.authorities:
            return [*words, "--cacert", self.access.authorities, f"https://{self.host}:{self.port}{target}"]
        return [*words, f"http://{self.host}:{self.port}{target}"]


def api(node, token=None, **access):
    """A caller of the node's client port."""
    return Caller(node.client_port, Access(node.authorities, token, **access), node.site.host)


def peer(node, token=None, **access):
    """A caller of the node's cluster port."""
    return Caller(node.cluster_port, Access(node.authorities, token, **access), node.site.host)


def refusal(answer):
    """The status and the code of an error, whose body must have two texts, `error` and `code`."""
    details = ("limit", "option", "resource", "port")
    fields = {name: type(value) for name, value in answer.json().items() if name not in details}
    assert fields == {"error": str, "code": str}, answer
    return answer.status, answer.code
