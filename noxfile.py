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
from testbed import builds, swift_tests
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
    ("simulation", "prove sim --runs 1000", "prove sim --seed 31 --runs 100"),
    ("simulation", "prove crash-points", "prove crash-points --every 10"),
    ("simulation", "prove sim-coverage", "prove sim-coverage --runs 20"),
    ("fuzzing", "check address thread", "check --short address thread"),
    ("fuzzing", "prove fuzz --all --seconds 600", "prove fuzz --all --seconds 2"),
    ("mutants", "prove mutants", "prove mutants --rotate 4"),
    ("faults", "prove torture --minutes 30", None),
    ("soak", "prove month", "prove month --minutes 0 --seed 1"),
    ("soak", "prove stalls", None),
    ("soak", "prove bounded --gib 10", None),
    ("packaging", "prove packages", None),
    ("benchmarks", "measure instructions", None),
    ("benchmarks", "measure network", None),
    ("benchmarks", "measure streams --parts soak --systems raftd", None),
    ("benchmarks", "measure purge", None),
    ("benchmarks", "measure search", None),
]
"""The nightly steps that are commands in scripts: the job, and the full and the short form."""
FILE_OPTIONS = {"Tests/System/healing/test_partial_failures.py": ["-v", "-n10", "--dist=worksteal"]}
"""Of pytest, for the files whose nightly tests run concurrently."""


def add(tier: str, part: str, run: Callable[[nox.Session], object]) -> None:
    nox.session(name=f"{tier}-{part}", tags=[tier], default=False)(lambda session: run(session))


def report(name: str) -> str:
    return f".build/test-logs/{name}.xml"


def files_with(text: str) -> list[str]:
    """Naming the files saves the import of all others, and the installation of their packages."""
    return sorted(str(path) for path, source in TESTS.items() if text in source)


def pytest(session: nox.Session, variables: dict[str, str], *arguments: str, name: str = "") -> None:
    command = [sys.executable, "-Pm", "pytest", f"--junit-xml={report(name or session.name)}", *arguments]
    session.run(*command, env=variables, log=False)


def build(tier: str, _: nox.Session) -> None:
    builds.for_tests(tier)
    builds.for_nodes(is_quick=False)


def swift(tier: str, session: nox.Session) -> None:
    if not swift_tests.run(tier, report(f"{tier}-swift"), session.posargs):
        session.error("Swift tests failed")


def smoke(session: nox.Session) -> None:
    variables, folder = builds.for_nodes(is_quick=True), memory_backed_folder()
    arguments = ["-q", "-n6", "-m", "smoke", f"--basetemp={folder}", *files_with("mark.smoke")]
    pytest(session, variables, *arguments, name="quick-smoke")
    shutil.rmtree(folder)


@nox.session
def quick(session: nox.Session) -> None:
    """Both parts of the quick tier at once, since most Swift tests share the main thread."""
    builds.for_tests("quick")
    with ThreadPoolExecutor() as pool:
        swift_part = pool.submit(swift, "quick", session)
        smoke(session)
        swift_part.result()


def suite(tier: str, part: str, session: nox.Session) -> None:
    require("dev")
    pytest(session, builds.for_nodes(is_quick=False), "-q", "-m", MARKERS[tier], *PARTS[part])


def marked_file(marker: str, file: str, session: nox.Session) -> None:
    name = f"{session.name.partition('(')[0]}.{file.replace('/', '.')}"
    pytest(session, {}, *FILE_OPTIONS.get(file, ["-vs"]), "-m", marker, file, name=name)


def tool(command: str, session: nox.Session) -> None:
    """A tool builds the programs that it needs, with scripts/build."""
    session.run(*f"scripts/{command}".split())


def add_jobs(tier: str) -> None:
    """Each command and each file of a job is a session, so that a failure does not end the others."""
    steps = defaultdict(list)
    for job, full, short in TOOLS:
        if command := full if tier == "nightly" else short:
            steps[job].append(nox.param(partial(tool, command), id=f"scripts/{command}"))
    for job in sorted(set(re.findall(r'nightly\(job="([\w-]+)"', "".join(TESTS.values())))):
        marker = f'nightly(job="{job}"' + ("" if tier == "nightly" else ", short=True")
        for file in files_with(marker):
            steps[job].append(nox.param(partial(marked_file, f"{marker})", file), id=file))
    for job, params in steps.items():
        run = nox.parametrize("step", params)(lambda session, step: step(session))
        nox.session(name=f"{tier}-{job}", tags=[tier], default=False)(run)


add("quick", "swift", partial(swift, "quick"))
add("quick", "smoke", smoke)
for tier in MARKERS:
    add(tier, "build", partial(build, tier))
    add(tier, "swift", partial(swift, tier))
    for part in PARTS:
        add(tier, part, partial(suite, tier, part))
add("extended", "mutants", partial(tool, "prove mutants --rotate 2"))
add_jobs("nightly")
add_jobs("short")
