"""Threads that released clients have written to keys on a real node, in frozen_threads/RELEASE.json.xz.

A file has the `keys` and `heaps` with their revisions, and for each thread the `histories` that its own client then
read. RAFTD_REWRITE=1 makes test_frozen.py record a file that is missing.
"""

import json
import lzma
from base64 import b64decode, b64encode
from contextlib import suppress
from functools import cache
from pathlib import Path

from langgraph.types import Command
from raftd import Client, KeyValue
from servers import Response, forward, serving

from .commands import raftctl
from .memory import HEAPS
from .releases import released
from .threads import ENCRYPTED, DeltaLog, Log, ask, chain, on

RELEASES = ["0.4", "0.6", "0.11"]
WHOLE = ["imported", "plain", "delta", "encrypted", "parts", "heaps"]
HALF_DELETED = {"half deleted early": 5, "half deleted late": 12}
"""With the number of transactions after which `delete_thread` was interrupted."""
DOCUMENT = "".join(f"line {number}\n" for number in range(90))


def path_of(release):
    return Path(__file__).with_name("frozen_threads") / f"{release}.json.xz"


def serde_of(thread):
    return ENCRYPTED if thread == "encrypted" else None


def graph_of(saver, thread):
    """It pauses in a subgraph."""
    return chain(saver, "a", chain(None, "inner", ask), "b", state=DeltaLog if thread == "delta" else Log)


def described(saver, thread):
    """The whole history, and the id of the newest checkpoint."""
    history = [
        [each.config, each.parent_config, each.checkpoint, each.metadata, each.pending_writes]
        for each in saver.list(on(thread))
    ]
    newest = saver.get(on(thread))
    return json.loads(json.dumps([history, newest and newest["id"]], default=lambda interrupt: interrupt.value))


@cache
def load(release):
    """The entries of a MemoryClient, and the histories."""
    document = json.loads(lzma.decompress(path_of(release).read_bytes()))
    stored = [*document["keys"], *([HEAPS + name, *rest] for name, *rest in document["heaps"])]
    return {key: KeyValue(key, b64decode(value), revision) for key, revision, value in stored}, document["histories"]


def record(release, node, programs, folder):
    package = released(release)
    proxy = _Proxy(node.url)
    with serving(proxy.respond) as url, package.Client(url, timeout=50) as old, Client(node.url, timeout=50) as client:

        def saver_of(thread):
            options = {"layout": "keys"} if release == "0.11" else {}
            size = 600 if thread in ("parts", "heaps", *HALF_DELETED) else 1 << 19
            return package.langgraph.RaftdSaver(old, serde=serde_of(thread), part_size=size, **options)

        client.delete_prefix("langgraph/")
        for thread in [*WHOLE, *HALF_DELETED]:
            proxy.has_heaps = thread != "parts"
            for run, input in enumerate([{"document": DOCUMENT}, Command(resume="yes"), {"log": ["again"]}]):
                graph_of(saver_of(thread), thread).invoke(
                    input, on(thread) | {"metadata": {"run_id": f"{thread}{run}"}}
                )
            if thread == "imported":
                raftctl(programs, "export", folder / "keys.jsonl", f"--endpoints={node.cluster_address}")
                client.delete_prefix("langgraph/")
                raftctl(programs, "import", folder / "keys.jsonl", f"--endpoints={node.cluster_address}")
            if thread in HALF_DELETED:
                proxy.transactions_left = HALF_DELETED[thread]
                with suppress(package.InvalidRequest):
                    saver_of(thread).delete_thread(thread)
                proxy.transactions_left = None
        # Before 0.7, a client could not read the thread that was imported, so its history is as 0.11 reads it.
        with released("0.11").Client(node.url, timeout=50) as newer:
            histories = {"imported": described(released("0.11").langgraph.RaftdSaver(newer), "imported")}
        histories |= {thread: described(saver_of(thread), thread) for thread in [*WHOLE[1:], *HALF_DELETED]}
        keys = [[each.key, each.revision, b64encode(each.value).decode()] for each in client.list("langgraph/")]
        heaps = [
            [each.heap, each.revision, b64encode(client.heap(each.heap).read()).decode()]
            for each in client.heaps.list("langgraph/")
        ]
        for name, *_ in heaps:
            client.heap(name).delete()
    document = {"keys": keys, "heaps": heaps, "histories": histories}
    path_of(release).write_bytes(lzma.compress(json.dumps(document).encode()))


class _Proxy:
    def __init__(self, url):
        self.url = url
        self.has_heaps = True
        self.transactions_left = None

    def respond(self, request):
        if request.path.startswith("/v1/heaps") and not self.has_heaps:
            return Response(403, {}, b'{"error": "no heaps", "code": "forbidden"}')
        if request.method == "POST" and request.path.startswith("/v1/txn") and self.transactions_left is not None:
            if self.transactions_left == 0:
                return Response(400, {}, b'{"error": "interrupted", "code": "invalid_request"}')
            self.transactions_left -= 1
        return forward(request, self.url)
