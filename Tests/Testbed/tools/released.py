"""Usage: scripts/prove released [--record VERSION]

What a released version has stored still opens: for each version in Tests/System/released, a node answers the
recorded reads of its data directory as that release did. Exit status 1 otherwise.
--record writes the responses, directory and backup repository with that version's binaries in RAFTD_BIN_DIR.
The data is saved before the requests marked `is_last`, which are sent again after reopening it.
"""

import json
import shutil
import subprocess
import tarfile
from pathlib import Path

from testbed.client import Client
from testbed.history import RELEASED, versions_with
from testbed.node import Node
from testbed.polling import wait_started
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder, run

JSON = {"Content-Type": "application/json"}
COUNTED = {"revision", "timestamp", "token", "epoch", "changed_at", "age"}
"""Members of which only the kind is compared: times, and numbers that depend on the entries between clients' writes."""
ETCD_VARYING = {"cluster_id", "member_id", "raft_term"}
"""The same for etcd's API, whose revisions count only changes of keys and are compared exactly."""
SNAPSHOT_ENTRIES = 64
"""For recording: with 64 to 127 writes, the data directory holds a snapshot and the log entries after it."""


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--record", metavar="VERSION", help="such as 0.3; its requests.json has the requests")
    options = parser.parse_args()
    programs = Programs.find()
    folder = fresh_folder("released")
    if options.record is not None:
        record(programs, folder, RELEASED / options.record)
        return conclude(folder, [])
    violations = []
    for version in (RELEASED / each for each in versions_with("data.tar.xz")):
        requests = json.loads((version / "requests.json").read_text())
        data = folder / version.name / "data"
        shutil.unpack_archive(version / "data.tar.xz", data)
        reads = [request for request in requests if request.get("is_last")]
        violations += check(node(programs, data), reads, f"{version.name}, stored")
    print(f"{len(violations)} differences")
    return conclude(folder, violations)


def node(programs: Programs, data: Path, *flags: str) -> Node:
    data.mkdir(parents=True, exist_ok=True)
    sizes = ["--segment-size=128KiB", "--max-value-size=16KiB"]
    return Node.standalone(programs.raftd, data, data.with_suffix(".log"), *sizes, *flags)


def answers(node: Node, requests: list[dict], then: list[str | Path] | None = None) -> list[dict]:
    """What a node says to the requests, one after the other. Runs the command `then` before the node stops."""
    node.start()
    try:
        wait_started(node.process, node.log, lambda: node.is_ready, 30)
        with Client(node.client_port) as client:
            found = [answer(client, request) for request in requests]
        if then:
            subprocess.run([*then, "--endpoints", node.url], check=True)
        return found
    finally:
        node.stop()


def answer(client: Client, request: dict) -> dict:
    headers = request.get("headers", {}) | (JSON if isinstance(request.get("body"), dict) else {})
    body = request.get("body", "")
    text = json.dumps(body) if isinstance(body, dict) else body
    found = client.request(request["method"], request["path"], text.encode(), headers)
    try:
        return {"status": found.status, "answer": json.loads(found.body)}
    except ValueError:
        return {"status": found.status, "answer": found.body.decode()}


def check(node: Node, requests: list[dict], title: str) -> list[str]:
    found = answers(node, requests)
    return [
        f"{title}: {request['method']} {request['path']}: {difference}"
        for request, now in zip(requests, found, strict=True)
        for difference in differences({"status": request["status"], "answer": request["answer"]}, now, request["path"])
    ]


def differences(old: object, new: object, path: str, place: str = "") -> list[str]:
    """Where the new response to `path` lacks something of the old one. Members may be added, except in a
    conversation's state and data, and in etcd's API: there an absent member means zero, false or empty."""
    name = place.rpartition("/")[2]
    is_etcd = path.startswith("/v3/")
    if isinstance(old, dict) and isinstance(new, dict) and name not in {"state", "data"}:
        keys = old | new if is_etcd else old
        return [found for key in keys for found in differences(old.get(key), new.get(key), path, f"{place}/{key}")]
    if isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        return [found for a, b in zip(old, new, strict=True) for found in differences(a, b, path, place)]
    if name in {"next", "expires_in"}:
        # A cursor is opaque, and the remaining time varies; only that there is one matters.
        is_same = (old is None) == (new is None)
    elif name == "TTL" and path == "/v3/lease/timetolive":
        # The remaining time varies; -1 means that the lease does not exist.
        is_same = type(old) is type(new) and (old == "-1") == (new == "-1")
    else:
        is_same = type(old) is type(new) if name in (ETCD_VARYING if is_etcd else COUNTED) else old == new
    return [] if is_same or name == "error" else [f"{place or 'the answer'} was {old!r}, is {new!r}"]


def record(programs: Programs, folder: Path, target: Path) -> None:
    requests = json.loads((target / "requests.json").read_text())
    plain = [{key: value for key, value in request.items() if key not in {"status", "answer"}} for request in requests]
    last = [request for request in plain if request.get("is_last")]
    recorder = node(programs, folder / "data", f"--snapshot-entries={SNAPSHOT_ENTRIES}", "--archive-after=0")
    found = answers(recorder, plain[: -len(last)], then=[programs.raftctl, "backup", "--repo", folder / "repository"])
    for name in ("data", "repository"):
        with tarfile.open(target / f"{name}.tar.xz", "w:xz") as archive:
            archive.add(folder / name, arcname=".")
    found += answers(recorder, last)
    lines = [json.dumps(request | said, ensure_ascii=False) for request, said in zip(plain, found, strict=True)]
    (target / "requests.json").write_text("[\n" + ",\n".join(lines) + "\n]\n")


if __name__ == "__main__":
    run(main)
