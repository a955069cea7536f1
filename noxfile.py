"""The test tiers. A session is named TIER-PART and tagged TIER; scripts/test selects them."""

import re
import shutil
import sys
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

TOOL_JOBS = {
    "mutants": ("prove mutants", "prove mutants --rotate 4", None),
    "fuzz": ("prove fuzz --all --seconds 600", "prove fuzz --all --seconds 2", None),
    "sanitizers": ("check address thread", "check --short address thread", None),
    "coverage": ("prove sim-coverage", "prove sim-coverage --runs 20", None),
    "instructions": ("measure instructions --build tests", None, OPTIMIZED),
    "crash-points": ("prove crash-points", "prove crash-points --every 10", OPTIMIZED),
    "seeds": ("prove sim --runs 1000", "prove sim --seed 31 --runs 100", OPTIMIZED),
    "month": ("prove month", "prove month --minutes 0 --seed 1", OPTIMIZED),
    "torture": ("prove torture --minutes 30", None, OPTIMIZED),
    "stalls": ("prove stalls", None, OPTIMIZED),
    "grow": ("prove grow", None, OPTIMIZED),
    "bounded": ("prove bounded --gib 10", None, OPTIMIZED),
    "network": ("measure network", None, OPTIMIZED),
    "stream-soak": ("measure streams --parts soak --systems raftd", None, OPTIMIZED),
    "large-purge": ("measure purge", None, OPTIMIZED),
    "search": ("measure search", None, OPTIMIZED),
}
"""The nightly jobs that are commands in scripts: the full form, the short form, and the build unless it has its own."""
JOB_OPTIONS = {"partial-failures": ["-v", "-n10", "--dist=worksteal"]}
"""Of pytest, for the nightly jobs whose tests run concurrently."""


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


def marked_job(job: str, marker: str, session: nox.Session) -> None:
    pytest(session, None, *JOB_OPTIONS.get(job, ["-vs"]), "-m", marker, *files_with(f'nightly(job="{job}"'))


def tool(command: str, build: Build | None, session: nox.Session) -> None:
    session.run(*f"scripts/{command}".split(), env=binaries(build))


for tier, unoptimized in [("quick", DEBUG), ("plain", PLAIN)]:
    add(tier, "swift", partial(swift, unoptimized, tier))
    add(tier, "smoke", partial(smoke, unoptimized, tier))
for tier in MARKERS:
    add(tier, "build", lambda _: OPTIMIZED.make(with_tests=True))
    add(tier, "swift", partial(swift, OPTIMIZED, tier))
    for part in PARTS:
        add(tier, part, partial(suite, tier, part))
add("extended", "mutants", partial(tool, "prove mutants --rotate 2", None))
for job, (full, short, build) in TOOL_JOBS.items():
    add("nightly", job, partial(tool, full, build))
    if short:
        add("short", job, partial(tool, short, build))
for job in sorted(set(re.findall(r'nightly\(job="([\w-]+)"', "".join(TESTS.values())))):
    add("nightly", job, partial(marked_job, job, f'nightly(job="{job}")'))
    if files_with(marker := f'nightly(job="{job}", short=True)'):
        add("short", job, partial(marked_job, job, marker))
