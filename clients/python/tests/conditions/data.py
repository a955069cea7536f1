"""The data that a call works on, and the conditions that are true or false for it."""

import re
from typing import Any
from uuid import uuid4

from raftd import Client, Put
from testbed.programs import REPOSITORY

PAGES = ["python.md", "javascript.md", "http-api.md", "mcp-tools.md", "cli.md"]
"""They are generated from the sources, so they name every condition."""
NOT_CONDITIONS = {"if_empty", "if_range", "if_text"}
"""A value of `show_result`, and a header of reads."""
HELD, RELEASED = "a held lease", "a released lease"
"""Each client replaces these with its own objects."""


def known_conditions() -> list[str]:
    """In snake case."""
    text = "".join((REPOSITORY / "docs/reference" / page).read_text() for page in PAGES)
    found = re.findall(r"\b(?:[Ii]f|expected)(?:[-_][A-Za-z]|[A-Z])[\w-]*", text)
    names = {re.sub(r"-|(?<=[a-z])(?=[A-Z])", "_", name).lower() for name in found}
    return sorted(names - NOT_CONDITIONS | {"lease", "end_lease", "dry_run"})


class Data:
    """A key, a log and a heap with one name. That is also the name of a transcript of the Claude Agent SDK's store."""

    def __init__(self, client: Client, exists: bool = True):
        self.client = client
        self.prefix = f"{uuid4().hex}/"
        self.name = f"{self.prefix}user/chat/"
        if exists:
            client.session(self.name).append("code", self.name, tags={"old": "tag"})
            client.session(self.name).write(keys=[Put(self.name, "old")])
            client.heap(self.name).compose(["part"])

    def snapshot(self) -> list[object]:
        client = self.client
        logs = [*client.session_details(self.prefix), *client.session_details(f"{self.name}/@raftd/")]
        return [
            *[(log.name, log.revision, log.first_index) for log in logs],
            *client.list(self.prefix),
            *client.list(f"queues/{self.prefix}"),
            *client.heaps.list(self.prefix),
            *client.heaps(prefix=self.prefix),
            *client.holders(self.prefix),
        ]

    def arguments(self) -> dict[str, Any]:
        """By the name of the parameter, for both clients."""
        return {
            **dict.fromkeys(["key", "name", "prefix", "output_heap", "outputHeap"], self.name),
            **dict.fromkeys(["value", "code", "data", "id", "reason", "source", "text", "title"], "new"),
            **dict.fromkeys(["tags", "changes", "message"], {"new": "value"}),
            "append": [{"data": "new"}],
            "entries": [{"data": "new"}],
            "before": 1,
            "index": 0,
            "conditions": [],
            "parts": ["part"],
            "to": f"{self.prefix}fork",
        }

    def values(self, write: str) -> dict[str, list[Any]]:
        """For each condition its true value, then the false ones. `if_exists` is false only on other data."""
        target: Any
        if write.startswith("Client.") or write.endswith("in keys"):
            target = self.client.get(self.name)
        elif write.startswith("Heap."):
            target = self.client.heap(self.name).info()
        else:
            target = self.client.session(self.name).info()
        return {
            **dict.fromkeys(["if_revision", "expected_revision", "if_match"], [target.revision, 1, 0]),
            **dict.fromkeys(["lease", "if_lease", "end_lease"], [HELD, RELEASED]),
            "if_none_match": [1, "*"],
            "if_exists": [True],
            "expected_index": [1, 0],
            "expected_head": [self.name, "other", None],
            "dry_run": [False, True],
        }
