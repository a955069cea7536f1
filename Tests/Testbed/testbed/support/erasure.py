"""Searches a node for markers: texts that begin with GONE must be erased, and those with KEPT must stay."""

import json
import re
from bisect import bisect_left
from contextlib import closing, suppress
from pathlib import Path
from urllib.parse import quote
from uuid import uuid4

from testbed.node import Node

from . import etcd
from .callers import api
from .grpc import OK, RANGE, WATCH, Channel, message, request
from .streams import Reader, write


def markers(data: bytes, kind: bytes = b"GONE") -> set[str]:
    return {marker.decode() for marker in re.findall(kind + rb"-[a-z_]+-\d{3}", data)}


def in_files(node: Node) -> dict[str, set[str]]:
    """By path: in its directory, and in files that it has removed but keeps open."""
    found = {}
    descriptors = Path(f"/proc/{node.process.pid}/fd").iterdir() if node.is_running else []
    for path in [*node.directory.rglob("*"), *descriptors]:
        with suppress(FileNotFoundError):
            if path.is_file() and not path.samefile(node.log) and (inside := markers(path.read_bytes())):
                found[str(path.resolve())] = inside
    return found


def can_watch(node: Node, scope: str, revision: int) -> bool:
    with closing(Reader(api(node), f"/v1/watch?{scope}=&from_revision={revision}")) as watch:
        assert watch.response.status in (200, 410)
        return watch.response.status == 200


def read_until(watch: Reader, end: str) -> bytes:
    received = b""
    while end.encode() not in received:
        piece = watch.response.read1()
        assert piece, f"the watch has ended: {received[-500:]}"
        received += piece
    return received


def mark_histories(node: Node) -> str:
    """Adds an event with a new name to each history, and leaves no data. Returns the name."""
    name = uuid4().hex
    write(api(node), name, 1, keys=[{"put": {"key": name, "value": ""}}])
    assert api(node).ask("PUT", f"/v1/heaps/{name}/tags", json={"a": "b"}).status == 200
    for kind in "kv", "sessions", "heaps":
        assert api(node).ask("DELETE", f"/v1/{kind}/{name}").status == 200
    return name


def watch_all(channel: Channel, revision: int) -> int:
    """An etcd watch with previous values."""
    return channel.start(WATCH, request(message(b"\0", b"\0", revision, 0, b"", 1)), ends=False)


def in_histories(node: Node) -> dict[str, set[str]]:
    """By way of access: watches from the oldest possible revision, and reads at every revision."""
    end = mark_histories(node)
    found = {}
    revisions = range(1, node.get("/v1/kv?limit=1").json()["revision"])
    for scope in "prefix", "sessions", "heaps":
        oldest = revisions[bisect_left(revisions, True, key=lambda at, scope=scope: can_watch(node, scope, at))]
        with closing(Reader(api(node), f"/v1/watch?{scope}=&from_revision={oldest}")) as watch:
            found[f"watch of {scope}"] = markers(read_until(watch, end))

    revisions = range(1, int(etcd.call(api(node), "kv/range", key=b"-").json()["header"]["revision"]))
    with closing(Channel(node)) as channel:
        reads = [channel.start(RANGE, request(b"\0", b"\0", 0, revision)) for revision in revisions]
        assert all(channel.status(call) == OK or "compacted" in channel.status(call)[1] for call in reads)
        found["etcd revisions"] = markers(b"".join(channel.bodies.values()))
        watches = [watch_all(channel, revision) for revision in revisions]
        # The fields `canceled` and `compact_revision` of a response.
        ends = (end.encode(), b"\x20\x01\x28")
        channel.wait(lambda: all(any(each in channel.bodies[call] for each in ends) for call in watches))
        found["etcd watches"] = markers(b"".join(channel.bodies[call] for call in watches))
    return found


def live_data(node: Node) -> bytes:
    """Everything that the node serves, with revisions and timestamps."""

    def listed(target, field):
        page = node.get(f"{target}&limit=1000").json()
        assert page["next"] is None
        return page[field]

    logs = listed("/v1/sessions?state=true", "sessions")
    heaps = listed("/v1/heaps?contents=true", "results")
    keys = {entry["key"]: entry for entry in listed("/v1/kv?prefix=", "entries")}
    leases = listed("/v1/leases?keys=true", "leases")
    for lease in leases:
        # Until a purge, a lease also lists its deleted keys.
        lease["keys"] = [each for each in lease["keys"] if each["key"] in keys]
    parts = [
        keys,
        leases,
        listed("/v1/heaps?prefix=", "results"),
        logs,
        heaps,
        [listed(f"/v1/sessions/{quote(log['name'])}/entries?order=asc", "entries") for log in logs],
        [node.get(f"/v1/heaps/{heap['heap']}").text for heap in heaps],
    ]
    return json.dumps(parts, indent=0).encode()


def reports(node: Node) -> dict[str, dict]:
    """Each member's progress with the last purge; empty without a leader."""
    answer = node.get("/v1/purge")
    return {member["node_id"]: member for member in answer.json()["members"]} if answer.status == 200 else {}
