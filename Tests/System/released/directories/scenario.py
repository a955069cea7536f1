"""Writes that reach the rules by which a release applied its entries, and the reads that show their results."""

import time
from typing import Any

from testbed.etcd_server import to_json
from testbed.node import Node, NodeFailure

MEBIBYTE = 1 << 20
RETRY_TABLE_BYTES = 64 * MEBIBYTE
ALL_ETCD_KEYS = {"key": b"etcd/", "range_end": b"etcd0"}


class Writer:
    """Sends requests to one node. It notes the reads that cover its writes."""

    def __init__(self, node: Node):
        self.node = node
        self.reads: dict[tuple[str, str], str] = {("/v1/kv?prefix=data/&limit=1000", ""): "entries"}
        """The field to compare, by path and body. An empty name stands for the whole response."""
        self.recorded: list[dict[str, Any]] = []
        self.logs: list[str] = []

    def send(self, method: str, path: str, body: Any = "", status: int | None = 0, **headers: str) -> Any:
        """`status` is the expected one: 0 for a success, and None for any."""
        fields = {name.replace("_", "-"): value for name, value in headers.items()}
        if isinstance(body, dict):
            body = to_json(body)
            fields["Content-Type"] = "application/json"
        with self.node.client(self.node.client_port, 120) as client:
            answer = client.request(method, path, body.encode(), fields)
        if status is not None and (answer.status != status if status else answer.status >= 300):
            raise NodeFailure(f"{method} {path}: {answer.status} {answer.text[:300]}")
        return answer

    def record_reads(self) -> None:
        for (path, body), field in self.reads.items():
            answer = self.send("POST" if body else "GET", path, body)
            found = answer.json()[field] if field else answer.text
            self.recorded.append({"path": path, "body": body, "field": field, "expected": found})

    def write_all(self, release: str, name: str) -> None:
        """Uses every feature of the release, under names that begin with `name`."""
        minor = int(release.removeprefix("0."))
        for since, write in [(1, self.keys), (1, self.steps), (3, self.leases), (4, self.etcd), (4, self.contents)]:
            if minor >= since:
                write(name)
        if minor >= 5:
            self.conversations(name)

    def keys(self, name: str) -> None:
        path = f"/v1/kv/data/{name}"
        self.send("PUT", f"{path}/plain", "1")
        self.send("PUT", f"{path}/plain", "rejected", 412, If_None_Match="*")
        self.send("PUT", f"{path}/deleted", "2")
        self.send("DELETE", f"{path}/deleted")
        for _ in range(2):
            self.send("PUT", f"{path}/retried", "3", Idempotency_Key="retry")
        self.send("POST", "/v1/txn", {"then": [{"put": {"key": f"data/{name}/txn", "value": "4"}}]})

    def steps(self, name: str) -> None:
        """Also changes the logs of earlier releases, each in one way."""
        for number, log in enumerate(self.logs[:2]):
            self.send("POST", f"/v1/sessions/{log}/fork", {"to": self._log(f"{name}-fork-{number}")})
        for log in self.logs[:1]:
            self.send("POST", f"/v1/sessions/{log}/entries", {"code": name, "output_heap": name})
        path = f"/v1/sessions/{self._log(name)}"
        for step in range(3):
            self.send("POST", f"{path}/entries", {"code": f"x = {step}", "output_heap": f"{name}-{step}"})
        self.send("POST", f"{path}/fork", {"to": self._log(f"{name}-fork")})
        self.send("DELETE", f"{path}/entries?before=1")
        self.send("PUT", f"/v1/heaps/{name}-2/tags", {"kind": "best"})
        self.reads[f"/v1/heaps/{name}-2/tags", ""] = "tags"

    def leases(self, name: str) -> None:
        def acquire(lease: str = name) -> str:
            return f"{lease};{self.send('PUT', f'/v1/leases/{lease}', {'owner': 'w', 'ttl': 3600}).json()['token']}"

        path = f"/v1/kv/data/{name}"
        first = acquire()
        self.send("PUT", f"{path}/ending", "1", End_Lease=first, Idempotency_Key="ending")
        # Below format 6, this rejection is stored under its key, and the retry after it ends no lease.
        self.send("PUT", f"{path}/lost", "2", 412, If_Lease=first, Idempotency_Key="lost")
        self.send("PUT", f"{path}/ending", "1", None, End_Lease=acquire(), Idempotency_Key="ending")
        # Below format 6, a lease's limit of 1,000 keys also counts those that were deleted.
        lease = acquire(f"{name}-keys")
        for batch in range(11):
            keys = [f"data/{name}/leased/{batch}/{number}" for number in range(100)]
            puts = {"then": [{"put": {"key": key, "value": ""}} for key in keys]}
            self.send("POST", f"/v1/txn?lease={lease}", puts, 0 if batch < 10 else None)
            self.send("DELETE", f"/v1/kv?prefix=data/{name}/leased/")
        self.reads[f"/v1/leases/{name}-keys", ""] = "token"

    def etcd(self, name: str) -> None:
        """The values exceed the history of a node with a small --max-state-size."""
        key = f"etcd/{name}".encode()
        for number in range(24):
            answer = self.send("POST", "/v3/kv/put", {"key": key, "value": b"%d" % number + b"." * 16_000})
        self.send("POST", "/v3/kv/compaction", {"revision": answer.json()["header"]["revision"]})
        self.send("POST", "/v3/kv/put", {"key": key, "value": b"last"})
        self.reads["/v3/kv/range", to_json(ALL_ETCD_KEYS)] = "kvs"

    def contents(self, name: str) -> None:
        self.send("PUT", f"/v1/heaps/{name}-contents", f"the contents of {name}")
        self.reads[f"/v1/heaps/{name}-contents", ""] = ""

    def conversations(self, name: str) -> None:
        for log in [*self.logs[1:2], self._log(f"{name}-chat")]:
            path = f"/v1/sessions/{log}"
            self.send("POST", path, {"append": [{"data": "hello"}, {"data": "cut"}], "set": {"title": name, "a": 1}})
            self.send("POST", path, {"truncate": 1, "append": [{"data": "edited"}], "unset": ["a"]})
            self.reads[path, ""] = "state"

    def busy_log(self, name: str) -> None:
        """Changes a log while the leader archives it: format 8 discards such moves. Every voter must be up."""
        path = f"/v1/sessions/{self._log(f'{name}-busy')}"
        for number in range(1000):
            time.sleep(0.01)
            self.send("POST", path, {"append": [{"data": f"{number} {part}" + "." * 300} for part in range(4)]})
            if number % 10 == 9:
                self.send("DELETE", f"{path}/entries?before={4 * number}")
            if len(list(self.node.directory.glob("contents/*"))) >= 3:
                return
        raise NodeFailure("the leader has not archived the log")

    def large_fork(self, name: str) -> None:
        """The two logs share a full chunk, which snapshots below format 8 store twice."""
        path = f"/v1/sessions/{self._log(f'{name}-large')}"
        self.send("POST", path, {"append": [{"data": number} for number in range(300)]})
        self.send("POST", f"{path}/fork", {"to": self._log(f"{name}-large-fork")})

    def padding(self) -> None:
        """Fills several small segments, so that a snapshot replaces the first."""
        for _ in range(24):
            self.send("PUT", "/v1/kv/padding", "." * 16_000)

    def fill_retry_table(self, deletes_prefixes: bool) -> None:
        """Stores outcomes until one is rejected. A prefix deletion reserves less space below format 7."""

        def read(keys: list[str], request: str, status: int | None = 0) -> int:
            steps = [{"put": {"key": "data/last", "value": request}}, *({"get": {"key": key}} for key in keys)]
            return int(self.send("POST", "/v1/txn", {"then": steps}, status, Idempotency_Key=request).status)

        large = [f"large-{number}" for number in range(4)]
        for key in large:
            self.send("PUT", f"/v1/kv/{key}", "." * (MEBIBYTE - 256))
        self.send("PUT", "/v1/kv/small", "." * 1500)
        for number in range(RETRY_TABLE_BYTES // (len(large) * MEBIBYTE)):
            read(large, f"large-{number}")
        for number in range(20):
            if deletes_prefixes:
                self.send("DELETE", "/v1/kv?prefix=absent/", "", None, Idempotency_Key=f"delete-{number}")
            if read(["small"], f"small-{number}", None) >= 300:
                return
        raise NodeFailure("the table of outcomes is not full")

    def etcd_limits(self) -> None:
        """Below format 7, apply limits deletions and cost differently, and history to 100,000 changes."""

        def put_many() -> None:
            for batch in range(26):
                keys = [b"many/%02d%03d" % (batch, number) for number in range(1000)]
                groups = [[{"request_put": {"key": key}} for key in keys[at : at + 50]] for at in range(0, 1000, 50)]
                self.send("POST", "/v3/kv/txn", {"success": [{"request_txn": {"success": each}} for each in groups]})

        def put_and_read(value: bytes, ranges: list[dict[str, Any]], status: int | None) -> None:
            put = {"request_put": {"key": b"etcd/" + value, "value": value}}
            self.send("POST", "/v3/kv/txn", {"success": [put, *({"request_range": each} for each in ranges)]}, status)

        many = {"key": b"many/", "range_end": b"many0"}
        for _ in range(2):
            put_many()
            self.send("POST", "/v3/kv/deleterange", many, None)
            put_and_read(b"too-costly", [many | {"keys_only": True}] * 10, None)
            put_and_read(b"accepted", [many | {"keys_only": True}] * 9, None)
            self.send("POST", "/v3/kv/deleterange", many | {"range_end": b"many/13"})
            self.send("POST", "/v3/kv/deleterange", many)
        self.send("POST", "/v3/kv/put", {"key": b"large", "value": b"." * 1_000_000})
        put_and_read(b"17-megabytes", [{"key": b"large"}] * 17, 0)
        self.reads["/v3/kv/range", to_json(ALL_ETCD_KEYS)] = "kvs"

    def _log(self, name: str) -> str:
        self.logs.append(name)
        self.reads[f"/v1/sessions/{name}/entries?limit=1000", ""] = "entries"
        return name
