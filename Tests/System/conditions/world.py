"""Data for one write of any route or tool, and arguments that are derived from its schema."""

import json
from contextlib import closing
from http.client import HTTPConnection
from itertools import count

from testbed.support.callers import api

NUMBERS = count()


class World:
    """A key, a log, a heap and a lease that all have one new name, and two further leases: one held, one lost."""

    def __init__(self, node):
        self.node = node
        self.name = name = f"item{next(NUMBERS):05}"
        ask = api(node).ask
        self.revisions = {
            "kv": ask("PUT", f"/v1/kv/{name}", "old").json()["revision"],
            "sessions": ask("POST", f"/v1/sessions/{name}", json={"append": [{"data": 1}] * 2}).json()["revision"],
            "heaps": ask("PUT", f"/v1/heaps/{name}", "old").json()["revision"],
        }
        ask("PUT", f"/v1/heaps/{name}/tags", json={"old": "tag"})
        self.token, held, lost = (
            ask("PUT", f"/v1/leases/{name}{suffix}", json={"owner": "me", "ttl": 3600}).json()["token"]
            for suffix in ("", "-held", "-lost")
        )
        ask("DELETE", f"/v1/leases/{name}-lost?token={lost}")
        self.held, self.lost = f"{name}-held;{held}", f"{name}-lost;{lost}"

    def state(self):
        paths = [
            f"{kind}prefix={self.name}" for kind in ("kv?", "sessions?detail=true&", "heaps?contents=true&", "leases?")
        ]
        pages = [self.node.get(f"/v1/{path}").json() for path in [*paths, "tokens"]]
        return [[value for value in page.values() if isinstance(value, list)] for page in pages]

    def holds_lease(self):
        return self.node.get(f"/v1/leases/{self.name}-held").status == 200

    def arguments(self, schema):
        """The required fields, and those that give a write an effect. An unknown field gets a value of its type."""
        effective = {
            "session": self.name,
            "append": [{"data": 3}],
            "then": [{"put": {"key": self.name, "value": "new"}}],
            "text": "new",
        }
        if "properties" not in schema:
            return {"new": "tag"}
        return {
            name: effective[name] if name in effective else self.value(name, field)
            for name, field in schema["properties"].items()
            if name in effective or name in schema.get("required", [])
        }

    def value(self, name, schema):
        known = {
            "to": f"{self.name}-copy",
            "parts": [self.name, self.name],
            "jobs": [{"id": self.name, "data": 1}],
            "renew": [{"name": self.name, "token": self.token}],
            "token": self.token,
            "ttl": 3600,
            "value": "new",
        }
        by_type = {"integer": 1, "number": 1, "boolean": False, "object": {"new": "tag"}}
        return known.get(name, by_type.get(str(schema.get("type")), self.name))


def send(port, method, target, body, headers):
    """`headers` is a list, so a name can repeat. Returns the status, the body and the response's headers."""
    with closing(HTTPConnection("127.0.0.1", port, timeout=90)) as connection:
        connection.putrequest(method, target)
        for name, value in [("Content-Type", "application/json"), ("Content-Length", len(body)), *headers]:
            connection.putheader(name, value)
        connection.endheaders(body)
        response = connection.getresponse()
        is_stream = response.headers.get_content_type() == "text/event-stream"
        return response.status, "" if is_stream else response.read().decode(errors="replace"), response.headers


def encoded(document):
    return json.dumps(document).encode()
