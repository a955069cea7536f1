"""The test tiers. A session is named TIER-PART and tagged TIER; scripts/test selects them."""

import re
import shutil
import sys
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import nox
from testbed import swift_tests
from testbed.builds import DEBUG, OPTIMIZED, PLAIN, Build
from testbed.environment import isolate, memory_backed_folder
from testbed.packages import require

nox.options.default_venv_backend = "none"
nox.options.envdir = ".build/nox"
isolate()

CLIENT = "clients/python/tests"
TESTS = {path: path.read_text() for root in ("Tests", "Benchmarks", CLIENT) for path in Path(root).rglob("test_*.py")}
FRAMEWORKS = [f"{CLIENT}/{name}" for name in ("agent_sdks", "copying", "drift", "frameworks", "langgraph_saver")]
PARTS = {
    "system": ["-n8", "Benchmarks", "Tests/System", "--ignore=Tests/System/page"],
    "page": ["-n3", "Tests/System/page"],
    "client": ["-n4", CLIENT, *(f"--ignore={folder}" for folder in FRAMEWORKS)],
    "frameworks": ["-n4", *FRAMEWORKS],
}
"""Each worker imports all that its part needs. Most tests wait, so workers outnumber cores."""
MARKERS = {"full": "(ci or not extended) and not nightly", "extended": "extended and not nightly"}

TOOLS = [
    ("simulation", "prove sim --runs 1000", "prove sim --seed 31 --runs 100", OPTIMIZED),
    ("simulation", "prove crash-points", "prove crash-points --every 10", OPTIMIZED),
    ("simulation", "prove sim-coverage", "prove sim-coverage --runs 20", None),
    ("fuzzing", "check address thread", "check --short address thread", None),
    ("fuzzing", "prove fuzz --all --seconds 600", "prove fuzz --all --seconds 2", None),
    ("mutants", "prove mutants", "prove mutants --rotate 4", None),
    ("faults", "prove torture --minutes 30", None, OPTIMIZED),
    ("soak", "prove month", "prove month --minutes 0 --seed 1", OPTIMIZED),
    ("soak", "prove stalls", None, OPTIMIZED),
    ("soak", "prove bounded --gib 10", None, OPTIMIZED),
    ("benchmarks", "measure instructions --build tests", None, OPTIMIZED),
    ("benchmarks", "measure network", None, OPTIMIZED),
    ("benchmarks", "measure streams --parts soak --systems raftd", None, OPTIMIZED),
    ("benchmarks", "measure purge", None, OPTIMIZED),
    ("benchmarks", "measure search", None, OPTIMIZED),
]
"""The nightly steps that are commands in scripts: the job, the full and the short form, and the build, if any."""
FILE_OPTIONS = {"Tests/System/healing/test_partial_failures.py": ["-v", "-n10", "--dist=worksteal"]}
"""Of pytest, for the files whose nightly tests run concurrently."""


def add(tier: str, part: str, run: Callable[[nox.Session], object]) -> None:
    nox.session(name=f"{tier}-{part}", tags=[tier], default=False)(lambda session: run(session))


def report(name: str) -> str:
    return f".build/test-logs/{name}.xml"


def binaries(build: Build | None) -> dict[str, str]:
    return {"RAFTD_BIN_DIR": str(build.for_nodes())} if build else {}


def files_with(text: str) -> list[str]:
    """Naming the files saves the import of all others, and the installation of their packages."""
    return sorted(str(path) for path, source in TESTS.items() if text in source)


def pytest(session: nox.Session, build: Build | None, *arguments: str, name: str = "") -> None:
    command = [sys.executable, "-Pm", "pytest", f"--junit-xml={report(name or session.name)}", *arguments]
    session.run(*command, env=binaries(build), log=False)


def swift(build: Build, tier: str, session: nox.Session) -> None:
    build.make(with_tests=True)
    built_swift(build, tier, session)


def built_swift(build: Build, tier: str, session: nox.Session) -> None:
    if not swift_tests.run(build, tier, report(f"{tier}-swift"), session.posargs):
        session.error("Swift tests failed")


def smoke(build: Build, tier: str, session: nox.Session) -> None:
    folder = memory_backed_folder()
    arguments = ["-q", "-n6", "-m", "smoke", f"--basetemp={folder}", *files_with("mark.smoke")]
    pytest(session, build, *arguments, name=f"{tier}-smoke")
    shutil.rmtree(folder)


@nox.session
def quick(session: nox.Session) -> None:
    """Both parts of the quick tier at once, since most Swift tests share the main thread."""
    DEBUG.make(with_tests=True)
    with ThreadPoolExecutor() as pool:
        swift_part = pool.submit(built_swift, DEBUG, "quick", session)
        smoke(DEBUG, "quick", session)
        swift_part.result()


def suite(tier: str, part: str, session: nox.Session) -> None:
    require("dev")
    pytest(session, OPTIMIZED, "-q", "-m", MARKERS[tier], *PARTS[part])


def marked_file(marker: str, file: str, session: nox.Session) -> None:
    name = f"{session.name.partition('(')[0]}.{file.replace('/', '.')}"
    pytest(session, None, *FILE_OPTIONS.get(file, ["-vs"]), "-m", marker, file, name=name)


def tool(command: str, build: Build | None, session: nox.Session) -> None:
    session.run(*f"scripts/{command}".split(), env=binaries(build))


def add_jobs(tier: str) -> None:
    """Each command and each file of a job is a session, so that a failure does not end the others."""
    steps = defaultdict(list)
    for job, full, short, build in TOOLS:
        if command := full if tier == "nightly" else short:
            steps[job].append(nox.param(partial(tool, command, build), id=f"scripts/{command}"))
    for job in sorted(set(re.findall(r'nightly\(job="([\w-]+)"', "".join(TESTS.values())))):
        marker = f'nightly(job="{job}"' + ("" if tier == "nightly" else ", short=True")
        for file in files_with(marker):
            steps[job].append(nox.param(partial(marked_file, f"{marker})", file), id=file))
    for job, params in steps.items():
        run = nox.parametrize("step", params)(lambda session, step: step(session))
        nox.session(name=f"{tier}-{job}", tags=[tier], default=False)(run)


for tier, unoptimized in [("quick", DEBUG), ("plain", PLAIN)]:
    add(tier, "swift", partial(swift, unoptimized, tier))
    add(tier, "smoke", partial(smoke, unoptimized, tier))
for tier in MARKERS:
    add(tier, "build", lambda _: OPTIMIZED.make(with_tests=True))
    add(tier, "swift", partial(swift, OPTIMIZED, tier))
    for part in PARTS:
        add(tier, part, partial(suite, tier, part))
add("extended", "mutants", partial(tool, "prove mutants --rotate 2", None))
add_jobs("nightly")
add_jobs("short")
