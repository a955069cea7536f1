"""Usage: scripts/measure chunk-sharing [--steps COUNT] [--seed SEED]

How much successive snapshots of a growing state share when they are cut at each MiB, and by content. The state has 12
MB of messages, and each step adds 100 kB. In the second half of the table each step also rewrites a plan that stands
before them. Starts no nodes. The first run installs LangGraph into .venv, and Node.js.
"""

import json
import pickle
import subprocess
from collections.abc import Callable, Iterator
from hashlib import sha256
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

from testbed.packages import require, require_debian
from testbed.running import Arguments, run

MIB = 1024 * 1024
READ_STATE = "const fs = require('fs'); globalThis.state = JSON.parse(fs.readFileSync('state.json', 'utf8'));"
GEAR = """
const [bytes, mean] = [fs.readFileSync(0), Number(process.argv[1])];
const noise = (byte) => require("crypto").createHash("sha256").update(`${byte}`).digest().readInt32LE();
const gear = Int32Array.from(Array(256).keys(), noise);
const [shortest, longest, shift] = [mean / 2, mean * 4, 32 - Math.log2(mean / 2)];
for (let at = 0, start = 0, hash = 0; at < bytes.length; ) {
  hash = ((hash << 1) + gear[bytes[at++]]) | 0;
  if (at - start >= longest || (at - start >= shortest && hash >>> shift === 0)) console.log(`${start = at}`);
}
"""
"""Prints where a gear hash cuts. Python would take minutes."""

State = dict[str, object]


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--steps", type=int, default=5, metavar="COUNT", help="snapshots after the first (5)")
    parser.add_argument("--seed", type=int, default=1, help="chooses the text (1)")
    options = parser.parse_args()
    require("dev")
    require_debian("nodejs")
    formats: dict[str, Callable[[State], bytes]] = {
        "LangGraph value": langgraph_value,
        "pickle": pickle.dumps,
        "v8.serialize": lambda state: by_node(state, "fs.writeFileSync('out', require('v8').serialize(state))"),
        "V8 snapshot": lambda state: by_node(state, "", "--snapshot-blob=out", "--build-snapshot"),
    }
    print("| a step | format | last size | fixed, 1 MiB | gear, about 1 MiB | gear, about 256 KiB |")
    print("| --- | --- | ---: | ---: | ---: | ---: |")
    for kind, rewrites in (("appends", False), ("also rewrites", True)):
        for name, serialize in formats.items():
            snapshots = [serialize(state) for state in states(options.steps, rewrites, Random(options.seed))]
            shares = " | ".join(f"{shared(snapshots, mean):.0%}" for mean in (None, MIB, MIB // 4))
            print(f"| {kind} | {name} | {len(snapshots[-1]) / 1e6:.1f} MB | {shares} |", flush=True)
    return 0


def states(steps: int, rewrites: bool, random: Random) -> Iterator[State]:
    def text() -> str:
        return random.randbytes(random.randrange(500, 4500)).hex()

    plan = text()
    messages = [{"role": "tool", "content": text()} for _ in range(2400 + 20 * steps)]
    for step in range(steps + 1):
        yield {"plan": text() if rewrites else plan, "messages": messages[: 2400 + 20 * step]}


def langgraph_value(state: State) -> bytes:
    from langgraph.checkpoint.serde.jsonplus import JsonPlusSerializer

    return JsonPlusSerializer().dumps_typed(state)[1]


def by_node(state: State, program: str, *flags: str) -> bytes:
    """The file `out` that a new process of Node.js leaves."""
    with TemporaryDirectory() as folder:
        Path(folder, "state.json").write_text(json.dumps(state))
        Path(folder, "main.js").write_text(READ_STATE + program)
        subprocess.run(["node", *flags, "main.js"], cwd=folder, check=True)
        return Path(folder, "out").read_bytes()


def shared(snapshots: list[bytes], mean: int | None) -> float:
    """Of the bytes after the first snapshot, the part in chunks that were stored already."""
    stored = {sha256(chunk).digest(): 0 for chunk in chunks(snapshots[0], mean)}
    for snapshot in snapshots[1:]:
        for chunk in chunks(snapshot, mean):
            stored.setdefault(sha256(chunk).digest(), len(chunk))
    return 1 - sum(stored.values()) / sum(map(len, snapshots[1:]))


def chunks(content: bytes, mean: int | None) -> list[bytes]:
    """Cut by content into about `mean` bytes, or without it at each MiB."""
    cuts = list(range(MIB, len(content), MIB))
    if mean is not None:
        cuts = list(map(int, subprocess.check_output(["node", "--eval", GEAR, str(mean)], input=content).split()))
    return [content[start:end] for start, end in zip([0, *cuts], [*cuts, len(content)], strict=True)]


if __name__ == "__main__":
    run(main)
