"""Usage: scripts/measure export [--mb N]

Writes conversations to three nodes through REST: half of the bytes in chats of 20 KB, half in transcripts of 2 MB.
Times `raftctl export` against `raftctl backup FILE`, and `raftctl import` into an empty cluster against those writes.
Exit status 1 if the exports differ, or if a result exceeds its limit; the limits assume the default size.
"""

import filecmp
import json
import os
import random
import shutil
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

from testbed import children
from testbed.client import Client
from testbed.cluster import Cluster
from testbed.node import Node, NodeFailure
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder, run

CONNECTIONS: int = 8
MAXIMUM_MIB: int = 256
MAXIMUM_RATIOS: list[tuple[str, str, float]] = [
    ("export from the cluster", "backup", 3.0),
    ("export from the backup", "backup", 3.0),
    ("import", "REST writes", 1.5),
]
WORDS: list[str] = 8 * ["the", "function", "returns", "a", "value", "of", "tests"] + ['"name"', "done.\n", "café"]


def batch(count: int) -> bytes:
    """The body of a write of `count` messages of about 1 KB."""
    texts: list[str] = [" ".join(random.Random(number).choices(WORDS, k=172)) for number in range(count)]
    messages = [{"id": f"m-{n}", "data": {"role": "assistant", "content": text}} for n, text in enumerate(texts)]
    return json.dumps({"append": messages, "set": {"title": "Fix the tests"}}, ensure_ascii=False).encode()


def fill(leader: Node, mb: int) -> float:
    """Returns the duration in seconds."""
    chat: list[bytes] = [batch(20)]
    transcript: list[bytes] = 2 * [batch(1000)]
    logs: list[tuple[str, list[bytes]]] = [(f"chat-{number}", chat) for number in range(mb * 25)]
    logs += [(f"transcript-{number}", transcript) for number in range(mb // 4)]

    def write(first: int) -> None:
        with Client(leader.client_port, timeout=120) as client:
            for name, bodies in logs[first::CONNECTIONS]:
                for body in bodies:
                    reply = client.request("POST", f"/v1/sessions/{name}", body, {"Content-Type": "application/json"})
                    if reply.status != 200:
                        raise NodeFailure(f"the write to {name} failed: {reply.text}")

    os.sync()
    began: float = time.monotonic()
    with ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(write, range(CONNECTIONS)))
    return time.monotonic() - began


@contextmanager
def new_leader(programs: Programs, folder: Path, mb: int) -> Iterator[Node]:
    """The leader of an empty cluster, whose folder remains after a failure."""
    with Cluster.on_free_ports(programs, folder, [f"--max-state-size={2 * mb + 1024}MiB"]) as cluster:
        cluster.start()
        yield cluster.wait_leader()
    shutil.rmtree(folder)


def main() -> int:
    parser: Arguments = Arguments(__doc__)
    parser.add_argument("--mb", type=int, default=1000, metavar="N", help="of all messages (default: 1000)")
    mb: int = parser.parse_args().mb
    if mb < 4:
        parser.error("--mb must be at least 4")
    programs: Programs = Programs.find()
    folder: Path = fresh_folder("export")
    backup, online, offline, log = (folder / name for name in ("backup", "online", "offline", "raftctl.log"))
    seconds: dict[str, float] = {}
    violations: list[str] = []

    def measure(name: str, *arguments: str | Path) -> None:
        os.sync()
        began: float = time.monotonic()
        process: children.Child = children.start([programs.raftctl, *arguments, "--timeout=120"], log)
        _, status, usage = os.wait4(process.pid, 0)
        seconds[name] = time.monotonic() - began
        process.returncode = os.waitstatus_to_exitcode(status)
        if process.returncode != 0:
            raise NodeFailure(f"{name} failed: see {log}")
        cpu: float = usage.ru_utime + usage.ru_stime
        print(f"{name}: {seconds[name]:.2f} s, {cpu:.2f} s of CPU time, {usage.ru_maxrss >> 10} MiB", flush=True)
        if usage.ru_maxrss > MAXIMUM_MIB << 10:
            violations.append(f"{name} needs more than {MAXIMUM_MIB} MiB")

    with new_leader(programs, folder / "source", mb) as leader:
        seconds["REST writes"] = fill(leader, mb)
        print(f"REST writes: {seconds['REST writes']:.2f} s", flush=True)
        measure("backup", "backup", backup, "--endpoints", leader.cluster_address)
        measure("export from the cluster", "export", online, "--endpoints", leader.cluster_address)
    measure("export from the backup", "export", offline, "--from", backup)
    measure("one conversation from the backup", "export", folder / "one", "--from", backup, "--session=transcript-0")
    if not filecmp.cmp(online, offline, shallow=False):
        violations.append("the exports from the cluster and from the backup differ")
    with new_leader(programs, folder / "target", mb) as leader:
        measure("import", "import", online, "--endpoints", leader.cluster_address)
    print(f"the backup has {backup.stat().st_size / 1e6:.0f} MB, the export {online.stat().st_size / 1e6:.0f} MB")
    for name, baseline, limit in MAXIMUM_RATIOS:
        print(f"{name} / {baseline}: {seconds[name] / seconds[baseline]:.2f}")
        if seconds[name] > limit * seconds[baseline]:
            violations.append(f"{name} / {baseline} exceeds {limit}")
    return conclude(folder, violations)


if __name__ == "__main__":
    run(main)
