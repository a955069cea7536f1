"""The parts of each tier. Markers (plugin.py) assign single pytest tests to a tier."""

from dataclasses import dataclass

from .builds import SWIFT_OPTIONS, WITH_TESTS

LAST_RELEASE = "0.7"
LAST_OLDER_FORMAT = "0.6"
"""The last release with an older disk format: only an upgrade from it exercises the hold."""
SLOW_SWIFT_TESTS = (
    "CrashPointTests/everyCrash|CrashTests/crashes(UnderLoad|OfAGroupOfOne)?LoseNothing|partitionsAndLossBreakNoPromise"
    "|disksThatFillAndEmptyLoseNothing|TrialTests/(promisesHold|aSeedGoesOneWay)|manyRacesLoseNothing"
    "|manyWipedMinoritiesStop"
)
"""The Swift tests of the extended tier: whole simulations and crash points, of 2 to 25 s of CPU time each."""
IO_SWIFT_TESTS = "^(Reactor|Transport|Node|Raftctl)Tests"
"""They block their threads while they wait, so they run in a separate process."""


@dataclass(frozen=True)
class Part:
    name: str
    command: str
    """For Bash, in the repository. Swift tests write their results to $REPORT."""
    short: str | None = None
    """Of a nightly job: the form that takes a few minutes, if the extended tier does not have one."""
    is_alone: bool = False
    """It starts after all other parts have ended."""
    is_cpu_bound: bool = False
    """It has no real nodes and no short timeouts, so it runs at a low priority."""
    needs_binaries: bool = True
    """False if it builds its own."""
    rerun: str | None = None
    """The command that reruns it, if it cannot be selected by name."""


def pytest(suite: str, tier: str | None, workers: int, more: str = "--dist loadfile") -> str:
    """The tests of a file share fixtures, so one worker runs them. Most tests wait, so workers outnumber cores."""
    return f"scripts/prove/{suite} {f'--tier {tier} ' if tier else ''}-n {workers} {more}"


def swift(options: str) -> str:
    """Builds and runs the test binary. `swift test` would race with another part's build for SwiftPM's files."""
    # SwiftPM plans the build again whenever the environment differs.
    build = f"scripts/setup && env -u REPORT swift build {SWIFT_OPTIONS} {WITH_TESTS}"
    test = '.build/tests/debug/raftdPackageTests.xctest --testing-library swift-testing --xunit-output "$REPORT"'
    return f"{build} && NO_COLOR=1 RAFTD_BIN_DIR=$PWD/.build/tests/debug {test} {options}"


DEFAULT = [
    Part("swift", swift(f"--skip '{SLOW_SWIFT_TESTS}|{IO_SWIFT_TESTS}'")),
    Part("swift-io", swift(f"--filter '{IO_SWIFT_TESTS}'")),
    Part("processes", pytest("processes", "default", 6)),
    Part("python-client", pytest("python-client", "default", 2)),
]

MUTANTS = "mkdir -p .build && flock .build/mutants.lock scripts/prove/mutants"
EXTENDED = [
    Part(
        "scenarios",
        pytest("processes", "extended", 3, "--dist load --maxschedchunk 1 long --ignore long/test_proofs.py"),
    ),
    Part("processes", pytest("processes", "extended", 4, "--dist loadfile --ignore long")),
    Part("mutants", f"{MUTANTS} --rotate 2", needs_binaries=False),
    Part("langgraph", pytest("langgraph", None, 2)),
    Part("agent-sdks", pytest("agent-sdks", None, 2)),
    Part("mcp-sdk", pytest("mcp-sdk", None, 2)),
    Part("page", pytest("page", None, 2)),
    Part("javascript", pytest("javascript", None, 2, "--dist load")),
    Part("python-client", pytest("python-client", "extended", 2)),
    Part("python-frameworks", pytest("python-frameworks", None, 0)),
    Part("swift", swift(f"--filter '{SLOW_SWIFT_TESTS}'"), needs_binaries=False, is_cpu_bound=True),
    Part("simulations", pytest("processes", "extended", 0, "long/test_proofs.py"), is_cpu_bound=True),
    Part("serial", pytest("processes", "serial", 0), is_alone=True),
]

NIGHTLY_TESTS = "scripts/prove/processes --tier nightly"
OF_OTHER_JOBS = " ".join(
    f"--ignore {folder}" for folder in ["backups", "continuous", "streams", "erasure", "archive", "network", "healing"]
)
REPLY_TESTS = ["python-client", "agent-sdks", "page chat/test_chat.py"]
FUZZ = "scripts/prove/fuzz --all --seconds"
LANGGRAPH = "scripts/prove/langgraph --tier nightly -s -o faulthandler_timeout=7200"
PACKAGE = "env -u RAFTD_BIN_DIR scripts/prove/package"
FLEET = "scripts/prove/conversation-fleet"
# Above the mutants' builds, so that those still fill the cores while the upgrade waits for its nodes.
FROM_LAST_RELEASE = f'--from "$(nice -n 7 scripts/build-release {LAST_RELEASE})/raftd"'
UPGRADE = f"scripts/prove/upgrade {FROM_LAST_RELEASE}"
ROLLBACK = f"scripts/prove/rollback {FROM_LAST_RELEASE}"
FROM_OLDER_FORMAT = FROM_LAST_RELEASE.replace(LAST_RELEASE, LAST_OLDER_FORMAT)
FULL_SIZE = ["stalls", "proxy", "restarts", "grow", "close", "contents", "disk-full", "verdict", "compactions"]
"""The scenarios that run with their default options, which include time bounds."""

NIGHTLY = [
    Part("mutants", MUTANTS, f"{MUTANTS} --rotate 4", needs_binaries=False),
    Part("crash-points", "scripts/prove/crash-points", "scripts/prove/crash-points --every 10", is_cpu_bound=True),
    Part("seeds", "scripts/prove/sim --runs 1000", "scripts/prove/sim --seed 31 --runs 100", is_cpu_bound=True),
    Part("fuzz", f"{FUZZ} 600", f"{FUZZ} 2", needs_binaries=False),
    Part("sanitizers", "scripts/check address thread", "scripts/check --short address thread", needs_binaries=False),
    Part("fleets", f"{FLEET} && scripts/prove/langgraph-fleet", f"{FLEET} --seconds 30"),
    Part("month", "scripts/prove/month", "scripts/prove/month --minutes 0 --seed 1"),
    Part("langgraph-logs", f"{LANGGRAPH} && scripts/prove/page --tier nightly test_threads.py"),
    Part("openai-sdk", "scripts/prove/openai-sdk", "scripts/prove/openai-sdk --short"),
    Part("backups", f"{NIGHTLY_TESTS} backups"),
    Part("continuous", f"{NIGHTLY_TESTS} continuous -s"),
    Part("streams", f"{NIGHTLY_TESTS} streams && scripts/prove/page --tier nightly live"),
    Part("erasure", f"{NIGHTLY_TESTS} erasure"),
    Part("archive", f"{NIGHTLY_TESTS} archive -s"),
    Part("network", "scripts/measure/network"),
    Part("leader-placement", f"{NIGHTLY_TESTS} network -n 6"),
    Part("healing", f"{NIGHTLY_TESTS} healing -s"),
    Part("kubernetes", f"{NIGHTLY_TESTS} {OF_OTHER_JOBS}", "scripts/prove/processes long/test_kubernetes.py"),
    Part("packaging", PACKAGE, f"{PACKAGE} --only portable", needs_binaries=False),
    Part("from-git", "scripts/prove/from-git", needs_binaries=False),
    Part("tutorial", "scripts/prove/page --tier nightly chat/test_tutorial.py -s"),
    Part("real-model", "scripts/prove/page --tier nightly chat/test_real_model.py -s"),
    Part("replies", " && ".join(f"scripts/prove/{tests} --tier nightly" for tests in REPLY_TESTS)),
    Part("release-upgrade", f"{UPGRADE} && {ROLLBACK}", f"{UPGRADE} --rounds 1 --untimed && {ROLLBACK} --untimed"),
    Part(
        "coverage",
        "scripts/prove/sim-coverage",
        "scripts/prove/sim-coverage --runs 20",
        needs_binaries=False,
        is_cpu_bound=True,
    ),
    Part("format-upgrade", f"scripts/prove/upgrade {FROM_OLDER_FORMAT} && scripts/prove/rollback {FROM_OLDER_FORMAT}"),
    Part("released-clients", "scripts/prove/released-clients"),
    Part("python-runtimes", "scripts/prove/python-runtimes"),
    Part("stream-soak", "scripts/measure/streams --parts soak --systems raftd"),
    Part("large-purge", "scripts/measure/purge"),
    Part("search", "scripts/measure/search"),
    Part("large-upgrade", f"{UPGRADE} --mb 1000 --rounds 1 && {ROLLBACK} --mb 1000"),
    Part("torture", "scripts/prove/torture --minutes 30"),
    Part("bounded", "scripts/prove/bounded --gib 10"),
    Part("openapi", "scripts/prove/openapi-check --examples 1000"),
    *(Part(name, f"scripts/prove/{name}") for name in FULL_SIZE),
]

TIERS = {"default": DEFAULT, "extended": EXTENDED, "nightly": NIGHTLY}
