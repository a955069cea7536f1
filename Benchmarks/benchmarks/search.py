"""Usage: scripts/measure search [--chats N] [--rounds N]

Times `raftctl search` through archived chats of 20 KB, on three nodes, by turns with `raftctl export`. Only the oldest
chat matches. Exit status 1 if the median search takes longer than the median export, a search for three words takes
over 1.5 times as long as one for a substring, a request scans fewer than 250 chats, or a turn of the leader's event
loop takes more than 50 ms of CPU time during a search.
"""

import re
import subprocess
import time
from pathlib import Path
from urllib.parse import quote

from testbed.archive import wait_archived
from testbed.bulk_conversations import CHAT, BulkConversations
from testbed.cluster import Cluster
from testbed.figures import median
from testbed.node import Node
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder, run

MAXIMUM_TURN_MS: float = 50.0
MAXIMUM_WORDS_RATIO: float = 1.5
MINIMUM_CHATS_PER_REQUEST: int = 250


def timed(programs: Programs, node: Node, *words: str) -> tuple[float, str]:
    """The duration of a command in seconds, and its output."""
    command: list[str] = [str(programs.raftctl), *words, "--timeout=120", f"--endpoints={node.cluster_address}"]
    began: float = time.monotonic()
    output: str = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    return time.monotonic() - began, output


def count_requests(node: Node) -> int:
    """Of a search that finds nothing."""
    count: int = 1
    start: str = ""
    while cursor := node.get(f"/v1/search?text=absent{start}").json()["next"]:
        start = f"&start_after={quote(cursor)}"
        count += 1
    return count


def main() -> int:
    parser: Arguments = Arguments(__doc__)
    parser.add_argument("--chats", type=int, default=1000, metavar="N", help="(default: 1000)")
    parser.add_argument("--rounds", type=int, default=5, metavar="N", help="(default: 5)")
    options = parser.parse_args()
    if min(options.chats, options.rounds) < 1:
        parser.error("--chats and --rounds must be at least 1")
    programs: Programs = Programs.find()
    folder: Path = fresh_folder("search")
    chats = BulkConversations("chat", CHAT)
    marker: str = chats.marker(chats.name(0)).upper()
    queries = {"substring": [marker], "words": [f"000000 chat-000000 {marker}", "--match=words"]}
    searches: dict[str, list[float]] = {mode: [] for mode in queries}
    cpu_seconds: dict[str, list[float]] = {mode: [] for mode in queries}
    exports: list[float] = []
    turns: list[float] = []
    violations: list[str] = []
    with Cluster.on_free_ports(programs, folder, ["--archive-after=0", "--log-level=debug"]) as cluster:
        cluster.start()
        chats.create([cluster.wait_leader()], options.chats)
        print(f"{wait_archived(cluster.wait_leader()) / 1e6:.1f} MB are archived")
        for number in range(options.rounds):
            leader: Node = cluster.wait_leader()
            logged: int = len(leader.logged)
            for mode, query in queries.items():
                before: float = leader.processor_seconds
                seconds, found = timed(programs, leader, "search", *query, "--output=json")
                searches[mode].append(seconds)
                cpu_seconds[mode].append(leader.processor_seconds - before)
                if len(found.splitlines()) != CHAT.messages:
                    violations.append(f"{mode} found {len(found.splitlines())} of {CHAT.messages} messages")
            turns += map(float, re.findall(r"slow turn: ([\d.]+) ms of CPU", leader.logged[logged:]))
            exports.append(timed(programs, leader, "export", str(folder / f"export-{number}"))[0])
        requests: int = count_requests(cluster.wait_leader())
    for mode in queries:
        print(f"{mode}: {median(searches[mode]):.2f} s, and {median(cpu_seconds[mode]):.2f} s of the leader's CPU time")
    print(f"requests for one search: {requests}")
    print(f"export: {median(exports):.2f} s (medians of {options.rounds})")
    print(f"longest turn: {max(turns)} ms" if turns else "no turn was slow enough to be logged")
    slowest: float = max(map(median, searches.values()))
    if slowest > MAXIMUM_WORDS_RATIO * median(searches["substring"]):
        violations.append(f"words take over {MAXIMUM_WORDS_RATIO} times as long as a substring")
    if (requests - 1) * MINIMUM_CHATS_PER_REQUEST >= options.chats:
        violations.append(f"a request scans fewer than {MINIMUM_CHATS_PER_REQUEST} chats")
    if slowest > median(exports):
        violations.append("the search takes longer than the export")
    if max(turns, default=0) > MAXIMUM_TURN_MS:
        violations.append(f"a turn exceeds {MAXIMUM_TURN_MS:.0f} ms")
    return conclude(folder, violations)


if __name__ == "__main__":
    run(main)
