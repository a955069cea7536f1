"""Usage: scripts/measure/search [--chats N] [--rounds N]

Times `raftctl search` through archived chats of 20 KB, on three nodes, by turns with `raftctl export`. Only the oldest
chat matches. Exit status 1 if the median search takes longer than the median export, or a turn of the leader's event
loop takes more than 50 ms of CPU time during a search.
"""

import re
import subprocess
import time
from pathlib import Path

from testbed.archive import wait_archived
from testbed.bulk_conversations import CHAT, BulkConversations
from testbed.cluster import Cluster
from testbed.figures import median
from testbed.node import Node
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder, run

MAXIMUM_TURN_MS: float = 50.0


def timed(programs: Programs, node: Node, *words: str) -> tuple[float, str]:
    """The duration of a command in seconds, and its output."""
    command: list[str] = [str(programs.raftctl), *words, "--timeout=120", f"--endpoints={node.cluster_address}"]
    began: float = time.monotonic()
    output: str = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    return time.monotonic() - began, output


def main() -> int:
    parser: Arguments = Arguments(__doc__)
    parser.add_argument("--chats", type=int, default=1000, metavar="N", help="(default: 1000)")
    parser.add_argument("--rounds", type=int, default=5, metavar="N", help="(default: 5)")
    options = parser.parse_args()
    if min(options.chats, options.rounds) < 1:
        parser.error("--chats and --rounds must be at least 1")
    programs: Programs = Programs.find()
    folder: Path = fresh_folder("search")
    searches: list[float] = []
    exports: list[float] = []
    turns: list[float] = []
    violations: list[str] = []
    with Cluster.on_free_ports(programs, folder, ["--archive-after=0", "--log-level=debug"]) as cluster:
        cluster.start()
        chats = BulkConversations("chat", CHAT)
        chats.create([cluster.wait_leader()], options.chats)
        print(f"{wait_archived(cluster.wait_leader()) / 1e6:.1f} MB are archived")
        for number in range(options.rounds):
            leader: Node = cluster.wait_leader()
            logged: int = len(leader.logged)
            seconds, found = timed(programs, leader, "search", chats.marker(chats.name(0)).upper(), "--output=json")
            searches.append(seconds)
            turns += map(float, re.findall(r"slow turn: ([\d.]+) ms of CPU", leader.logged[logged:]))
            if len(found.splitlines()) != CHAT.messages:
                violations.append(f"the search found {len(found.splitlines())} of {CHAT.messages} messages")
            exports.append(timed(programs, leader, "export", str(folder / f"export-{number}"))[0])
    print(f"search: {median(searches):.2f} s; export: {median(exports):.2f} s (medians of {options.rounds})")
    print(f"longest turn: {max(turns)} ms" if turns else "no turn was slow enough to be logged")
    if median(searches) > median(exports):
        violations.append("the search takes longer than the export")
    if max(turns, default=0) > MAXIMUM_TURN_MS:
        violations.append(f"a turn exceeds {MAXIMUM_TURN_MS:.0f} ms")
    return conclude(folder, violations)


if __name__ == "__main__":
    run(main)
