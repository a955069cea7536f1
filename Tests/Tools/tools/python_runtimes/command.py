"""Usage: scripts/prove/python-runtimes [--short] [--python NAME…] [--runtime NAME…] [--clients REVISION]

Runs the Python client's smoke tests on Debian's Python and on each supported one of conda-forge, which needs
micromamba, with each concurrency runtime. A combination that cannot run is printed with its reason. Exit status 1 if a
test fails or its process freezes.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from testbed import children
from testbed.environment import isolate
from testbed.history import check_out
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, conclude, fresh_folder, run

from .interpreters import INTERPRETERS
from .nodes import own_node, shared_nodes

PROGRAM = Path(__file__).with_name("program.py")
PATCH_TIMES = ["before-import", "after-import", "after-client"]
RUNTIMES = ["asyncio", "uvloop", "eager", "uvloop-eager", "threads"]
RUNTIMES += [f"{library}:{moment}" for library in ("gevent", "eventlet") for moment in PATCH_TIMES]
SHORT = {"debian": RUNTIMES, "3.12.3": ["eager", "threads"]}
CONCURRENT_PROCESSES = 4
"""They mostly wait."""
HANG_SECONDS = 900
"""In case the program's own watchdog fails."""


@dataclass(frozen=True)
class Bench:
    """What all combinations share."""

    programs: Programs
    folder: Path
    sources: Path
    settings: dict[str, object]

    def run(self, python: str, runtime: str) -> list[str]:
        """Returns the violations."""
        interpreter = INTERPRETERS[python]
        name = f"{python}-{runtime.replace(':', '-')}"
        log = self.folder / f"{name}.log"
        with own_node(self.programs, self.folder / name) as node:
            settings = self.settings | {
                "runtime": runtime,
                "prefix": f"{name}/",
                "client": node.url,
                "named_client": f"http://localhost:{node.client_port}",
                "node_pid": node.process.pid,
            }
            variables = os.environ | {"PYTHONPATH": f"{self.sources}:{interpreter.packages}"}
            child = children.start([interpreter.executable, "-SP", PROGRAM, json.dumps(settings)], log, env=variables)
            try:
                child.wait(HANG_SECONDS)
            except subprocess.TimeoutExpired:
                children.kill(child)
        shutil.rmtree(node.directory)
        problems = _problems(log.read_text(errors="replace")) if child.returncode else []
        print(f"{'FAILED' if problems else 'passed':7} {python} {runtime}", flush=True)
        return [f"{python} {runtime}: {'; '.join(problems)}"] if problems else []


def _problems(output: str) -> list[str]:
    """Of a program that has failed."""
    problems = re.findall(r"(?m)^failed: (.*)", output)
    step = ["start", *re.findall(r"(?m)^started: (.*)", output)][-1]
    if re.search(r"(?m)^Timeout \(", output):
        problems.append(f"the process froze in {step}")
    elif step != "exit" or not problems:
        problems.append(f"the process ended in {step}: {output.strip().splitlines()[-1:]}")
    return problems


def main() -> int:
    options = arguments().parse_args()
    isolate()
    programs = Programs.find()
    combinations = select(options)
    for python in dict(combinations):
        INTERPRETERS[python].install()
    folder = fresh_folder("python-runtimes")
    root = check_out(options.clients, folder / "clients") if options.clients else REPOSITORY
    with shared_nodes(programs, folder) as settings, ThreadPoolExecutor(CONCURRENT_PROCESSES) as pool:
        bench = Bench(programs, folder, root / "clients/python/src", settings)
        results = list(pool.map(lambda each: bench.run(*each), combinations))
    print(f"{results.count([])} of {len(results)} combinations passed")
    return conclude(folder, [violation for violations in results for violation in violations])


def select(options: argparse.Namespace) -> list[tuple[str, str]]:
    """The interpreter and runtime of each combination to run. Prints those that cannot run."""
    combinations = []
    for python in options.python:
        interpreter = INTERPRETERS[python]
        lacks_micromamba = options.short and interpreter.conda_package and not shutil.which("micromamba")
        for runtime in SHORT.get(python, []) if options.short else RUNTIMES:
            library = runtime.partition(":")[0]
            if not {runtime, library} & set(options.runtime):
                continue
            if reason := "micromamba is not installed" if lacks_micromamba else interpreter.lacks.get(library):
                print(f"omitted {python} {runtime}: {reason}", flush=True)
            else:
                combinations.append((python, runtime))
    if not combinations:
        raise SystemExit("these options select no combination that can run")
    return combinations


def arguments() -> argparse.ArgumentParser:
    parser = Arguments(__doc__)
    parser.add_argument("--short", action="store_true", help="Debian's Python, and with micromamba a part on 3.12.3")
    for option, names in [("--python", list(INTERPRETERS)), ("--runtime", [*RUNTIMES, "gevent", "eventlet"])]:
        parser.add_argument(option, nargs="+", choices=names, default=names, metavar="NAME", help=", ".join(names))
    parser.add_argument("--clients", metavar="REVISION", help="the client of this release or Git revision")
    return parser


if __name__ == "__main__":
    run(main)
