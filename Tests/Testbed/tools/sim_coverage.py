"""Usage: scripts/prove sim-coverage [--runs N] [--list]

Runs the simulator with all faults on seeds 1 to N, and reports the regions of code in Raft and Replica that no seed
reaches. One seed in five has 5 to 7 nodes, and one in ten has machines that move. Exit status 1 if a seed fails.
"""

import json
import os
import subprocess
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from testbed.figures import table
from testbed.programs import REPOSITORY
from testbed.running import Arguments, conclude, fresh_folder, run

SEEDS_PER_PROCESS = 10
VARIANTS = {3: ["--nodes", "5-7"], 6: ["--moves"], 8: ["--nodes", "5-7"]}
"""Further arguments, by the number of the process modulo 10."""


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--runs", type=int, default=1000, metavar="N", help="seeds (default: 1000)")
    parser.add_argument("--list", action="store_true", help="print the first line of each unreached region")
    options = parser.parse_args()
    simulator = build()
    folder = fresh_folder("sim-coverage")
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        firsts = range(1, options.runs + 1, SEEDS_PER_PROCESS)
        results = list(pool.map(lambda first: simulate(simulator, folder, first, options.runs), firsts))
    report(regions(simulator, folder), options.list)
    return conclude(folder, [failure for failure in results if failure])


def build() -> Path:
    flags = ["-Xswiftc", "-profile-generate", "-Xswiftc", "-profile-coverage-mapping"]
    command = [str(REPOSITORY / "scripts" / "build"), "raftsim", "--scratch-path", ".build/coverage", *flags]
    return Path(subprocess.check_output(command, text=True).strip()) / "raftsim"


def simulate(simulator: Path, folder: Path, first: int, last: int) -> str | None:
    """Runs the seeds of one process. Returns a message if one fails."""
    count = min(SEEDS_PER_PROCESS, last - first + 1)
    variant = VARIANTS.get(first // SEEDS_PER_PROCESS % 10, [])
    done = subprocess.run(
        [str(simulator), "run", "--faults", "--seed", str(first), "--runs", str(count), *variant],
        env=os.environ | {"LLVM_PROFILE_FILE": str(folder / f"{first}.profraw")},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    (folder / f"{first}.log").write_text(done.stdout)
    return f"a seed from {first} on failed: see {folder}/{first}.log" if done.returncode else None


def regions(simulator: Path, folder: Path) -> dict[str, list[tuple[int, bool]]]:
    """By source file: the first line of each region, and whether a seed has reached it."""
    # The toolchain's own tools: the profile format depends on the version of LLVM.
    paths = json.loads(subprocess.check_output(["swiftc", "-print-target-info"]))["paths"]
    tools = Path(paths["runtimeResourcePath"]).parents[1] / "bin"
    profile = folder / "all.profdata"
    subprocess.run([tools / "llvm-profdata", "merge", "-o", profile, *folder.glob("*.profraw")], check=True)
    sources = [REPOSITORY / "Sources" / target for target in ("Raft", "Core/Replica")]
    exported = subprocess.check_output(
        [tools / "llvm-cov", "export", "--skip-functions", simulator, f"--instr-profile={profile}", *sources]
    )
    return {
        str(Path(file["filename"]).relative_to(REPOSITORY / "Sources")): [
            (line, count > 0) for line, _, count, has_count, is_entry, *_ in file["segments"] if has_count and is_entry
        ]
        for file in json.loads(exported)["data"][0]["files"]
    }


def report(files: dict[str, list[tuple[int, bool]]], lists_regions: bool) -> None:
    folders: dict[str, list[bool]] = defaultdict(list)
    for name, found in sorted(files.items()):
        folders[str(Path(name).parent)] += [is_reached for _, is_reached in found]
        if lists_regions:
            lines = (REPOSITORY / "Sources" / name).read_text().splitlines()
            for line in sorted({line for line, is_reached in found if not is_reached}):
                print(f"{name}:{line}: {lines[line - 1].strip()}")
    rows = [[name, str(len(reached)), str(reached.count(False))] for name, reached in folders.items()]
    print(table([["folder", "regions", "unreached"], *rows]))


if __name__ == "__main__":
    run(main)
