"""Usage: scripts/measure all [PART...]

Measures the figures of docs/PERFORMANCE.md, replaces their records in docs/benchmarks, and redraws the chart. Needs
root and a quiet machine, and takes about 50 minutes on two cores. RAFTD_BIN_DIR, if it is set, must have the result of
scripts/build for this commit. Exit status 1 if a part failed or missed a goal; the other parts still run.
"""

import json
import os
import subprocess
import time
from pathlib import Path

from testbed.files import replace
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, run

from benchmarks import records

PARTS = {
    "peers": ["peers --record"],
    "steady": ["steady --record"],
    "conversations": ["conversations --rounds 3 --record"],
    "langgraph-chat": ["langgraph-chat --threads 5 --record"],
    "langgraph-memory": ["langgraph-memory"],
    "langgraph-files": ["langgraph-files", "langgraph-files --files 30000 --rounds 1"],
    "streams": ["streams --parts ramp --systems raftd redis-replicated --replies 800 --record"],
    "stream-delay": ["streams --parts delay --systems raftd"],
    "jobs": ["jobs --rounds 3 --record"],
    "failover": ["failover --signal KILL", "failover --signal STOP"],
    "partial-failures": ["failover --partial"],
    "network": ["network --parts overload message catch-up turn writers"],
    "sizing": ["conversations --memory", "search --chats 10000 --rounds 1", "watchers"],
}
"""Commands of scripts/measure. Those with --record write PART.json, and the output of the others becomes PART.txt."""
SCRIPT = REPOSITORY / "scripts" / "measure"
TIMEOUT = ["timeout", "--foreground", "--kill-after=1m", "30m"]


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"of {', '.join(PARTS)} (default: all)")
    parts = parser.parse_args().parts or list(PARTS)
    if unknown := [name for name in parts if name not in PARTS]:
        parser.error(f"there is no part {unknown[0]}; use one of {', '.join(PARTS)}")
    if changes := records.git("status", "--porcelain", "--", *records.SOURCES):
        raise SystemExit(f"The records name a commit, so commit or remove these changes first:\n{changes}")
    raftd = Programs.find().raftd
    os.environ.update(RAFTD_BIN_DIR=str(raftd.parent), PYTHONUNBUFFERED="1")
    failed = [name for name in parts if not measure(name, raftd)]
    if subprocess.run([SCRIPT, "chart"]).returncode != 0:
        failed.append("chart")
    if failed:
        print(f"Failed: {' '.join(failed)}")
    return 1 if failed else 0


def measure(name: str, raftd: Path) -> bool:
    """Returns whether all commands of the part succeeded."""
    start = time.monotonic()
    lines = [json.dumps(records.environment({"raftd": raftd})) + "\n"]
    statuses = [execute(command, lines) for command in PARTS[name]]
    if "--record" not in PARTS[name][0]:
        replace(records.FOLDER / f"{name}.txt", "".join(lines))
    print(f"\n{name} took {time.monotonic() - start:.0f} s", flush=True)
    return not any(statuses)


def execute(command: str, lines: list[str]) -> int:
    """Prints the command and its output, and adds both to `lines`. Returns the exit status."""

    def show(line: str) -> None:
        print(line, end="", flush=True)
        lines.append(line)

    show(f"\n$ scripts/measure {command}\n")
    with subprocess.Popen([*TIMEOUT, SCRIPT, *command.split()], stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout
        for line in process.stdout:
            show(line)
    if process.returncode != 0:
        show(f"FAILED with exit status {process.returncode}\n")
    return process.returncode


if __name__ == "__main__":
    run(main)
