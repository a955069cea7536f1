"""Counts from a process that runs under callgrind."""

import re
import subprocess
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from pathlib import Path

ALLOCATORS = {"malloc", "calloc", "realloc", "posix_memalign", "aligned_alloc", "memalign"}
"""In glibc before 2.38, aligned_alloc is another name of memalign."""
FORWARDERS = ALLOCATORS | {"_mid_memalign"}
"""Functions of glibc that pass some calls on to malloc. Such an allocation counts once."""
FUNCTION = re.compile(r"(c?fn)=\((\d+)\)(?: ([^'@.]+))?")
"""Only the first mention of a number has the name. A recursion depth, symbol version or clone suffix is dropped."""


@dataclass(frozen=True)
class Counts:
    """Of all threads of a process, outside the kernel."""

    instructions: int
    allocations: int
    dump: Path = field(default=Path(), compare=False)


def launcher(folder: Path, is_counting: bool = True) -> tuple[str, ...]:
    """The command that runs another under callgrind, with its dumps in `folder`. It runs faster while not counting."""
    options = (f"--instr-atstart={'yes' if is_counting else 'no'}", f"--callgrind-out-file={folder}/%p")
    return ("valgrind", "--quiet", "--tool=callgrind", "--trace-children=yes", *options)


def start_counting(pid: int) -> None:
    subprocess.run(["vgdb", f"--pid={pid}", "instrumentation", "on"], check=True, capture_output=True)


def take_counts(pids: list[int], folder: Path) -> list[Counts]:
    """The counts of each process since the last call."""
    # A dump is mostly a wait for the process to notice the request.
    with ThreadPoolExecutor() as pool:
        dumps = list(pool.map(lambda pid: _dump(pid, folder), pids))
    return [replace(parse(dump.read_text().splitlines()), dump=dump) for dump in dumps]


def _dump(pid: int, folder: Path) -> Path:
    known = set(folder.glob(f"{pid}.*"))
    subprocess.run(["vgdb", f"--pid={pid}", "dump"], check=True, capture_output=True)
    (dump,) = set(folder.glob(f"{pid}.*")) - known
    return dump


def parse(lines: Iterable[str]) -> Counts:
    """Reads a dump: `fn=` names a caller, `cfn=` a function that it calls, and the next `calls=` says how often."""
    names: dict[str, str] = {}
    current = {"fn": "", "cfn": ""}
    allocations = 0
    for line in lines:
        if function := FUNCTION.match(line):
            role, number, name = function.groups()
            current[role] = names.setdefault(number, name)
        elif line.startswith("calls=") and current["cfn"] in ALLOCATORS and current["fn"] not in FORWARDERS:
            allocations += int(line.removeprefix("calls=").split()[0])
        elif line.startswith("totals:"):
            return Counts(int(line.split()[1]), allocations)
    raise ValueError("callgrind's dump has no totals: is the disk full?")
