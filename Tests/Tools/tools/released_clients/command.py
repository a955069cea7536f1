"""Usage: scripts/prove/released-clients [FILE…] [--short] [--release VERSION…] [--suite NAME…] [--clients WHICH…]

Runs the client tests of each release since 0.5, from the Git history, against the current server: with the current
clients, and with the release's own. Tests/Released/VERSION/client-tests.toml lists the tests that must fail. Exit
status 1 if another test fails, or if a listed test passes or does not exist.
"""

import argparse
import os
import shutil
import time
from collections import Counter
from dataclasses import dataclass
from fnmatch import fnmatch
from pathlib import Path

from testbed.environment import isolate
from testbed.history import check_out, releases
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, conclude, fresh_folder, run

from . import expectations
from .suites import SUITES, Outcomes

OLDEST_RELEASE = "0.5"
CLIENT_SOURCES = ["clients/python/src", "clients/javascript/src", "clients/javascript/types"]
SHORT = {
    "current": ["test_client.py", "test_replace.py", "client.test.js"],
    "own": ["test_feed.py"],
}
"""The files of the short form. Clients of another revision run those of the current ones."""
MOVED_MODULES = {"raftd.langgraph._reading": "raftd.langgraph._keyed.reading"}
"""Private modules that released fixtures patch, and their names in the current client."""


@dataclass(frozen=True)
class Trial:
    """The tests of one release with one set of clients."""

    release: str
    clients: str
    folder: Path

    @property
    def checkout(self) -> Path:
        return self.folder / "checkout"

    def prepare(self) -> None:
        check_out(self.release, self.checkout)
        if self.clients == "own":
            return
        origin = REPOSITORY if self.clients == "current" else check_out(self.clients, self.folder / "clients")
        for path in CLIENT_SOURCES:
            shutil.rmtree(self.checkout / path)
            shutil.copytree(origin / path, self.checkout / path)
        for file in self.checkout.glob("clients/python/tests/**/*.py") if self.clients == "current" else []:
            for old, new in MOVED_MODULES.items():
                file.write_text(file.read_text().replace(old, new))

    def check(self, suites: list[str], patterns: list[str]) -> list[str]:
        """Runs the files of these suites that match a pattern. Returns the violations."""
        listed = expectations.load(self.release, own_clients=self.clients == "own")
        files = {name: suite.files(self.checkout) for name, suite in SUITES.items()}
        omitted = {file for each in files.values() for file in each}
        outcomes: Outcomes = {}
        for name in suites:
            if chosen := [file for file in files[name] if any(fnmatch(file, pattern) for pattern in patterns)]:
                omitted -= set(chosen)
                outcomes |= self._run(name, chosen, listed)
        if not outcomes:
            return [f"{self}: the options select no file; choose others, or another --release"]
        unmet = expectations.unmet(outcomes, [each for each in listed if each.file not in omitted])
        problems = [f"{test} failed" for test in expectations.unexpected_failures(outcomes, listed)]
        problems += [f"{text}; see {expectations.path_of(self.release).relative_to(REPOSITORY)}" for text in unmet]
        return [f"{self}: {text}" for text in problems]

    def _run(self, suite: str, files: list[str], listed: list[expectations.Expectation]) -> Outcomes:
        began = time.monotonic()
        outcomes = self._attempt(suite, files, f"{suite}.log")
        # Released tests cannot be fixed, and some depend on timing. A failure counts if it recurs in its file alone.
        failed = expectations.unexpected_failures(outcomes, listed)
        for file in dict.fromkeys(test.partition("::")[0] for test in failed):
            again = self._attempt(suite, [file], f"{suite}-retries.log")
            if outcomes.pop(file, None):
                outcomes |= again
            for test in failed:
                if again.get(test) == "passed":
                    print(f"{self}: {test} passed only when retried", flush=True)
                    outcomes[test] = "passed"
        kinds = {test: each.kind for each in listed for test in outcomes if each.covers(test)}
        counts = Counter(kinds.get(test, found) if found == "failed" else found for test, found in outcomes.items())
        print(
            f"{self}, {suite}: {counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped;",
            "expected failures:",
            ", ".join(f"{counts[kind]} {kind}" for kind in expectations.EXPLANATIONS),
            f"({time.monotonic() - began:.0f} s)",
            flush=True,
        )
        return outcomes

    def _attempt(self, suite: str, files: list[str], log: str) -> Outcomes:
        """A file without any result has failed."""
        outcomes = SUITES[suite].run(self.checkout, files, self.folder / log)
        reported = {test.partition("::")[0] for test in outcomes}
        return outcomes | {file: "failed" for file in files if file not in reported}

    def __str__(self) -> str:
        return f"tests of {self.release}, {self.clients} clients"


def main() -> int:
    parser = arguments()
    options = parser.parse_args()
    isolate()
    os.environ["RAFTD_BIN_DIR"] = str(Programs.find().raftd.parent)
    folder = fresh_folder("released-clients")
    violations = []
    for release in options.release or (checked_releases()[-2:] if options.short else checked_releases()):
        for number, clients in enumerate(options.clients):
            trial = Trial(release, clients, folder / f"{release}-{clients if clients.isalnum() else number}")
            trial.prepare()
            patterns = options.files or (SHORT.get(clients, SHORT["current"]) if options.short else ["*"])
            violations += trial.check(options.suite, patterns)
    return conclude(folder, violations)


def checked_releases() -> list[str]:
    versions = list(releases())
    return versions[versions.index(OLDEST_RELEASE) :]


def arguments() -> argparse.ArgumentParser:
    parser = Arguments(__doc__)
    parser.add_argument("files", nargs="*", metavar="FILE", help="patterns such as 'agent_sdks/test_openai*'")
    parser.add_argument("--short", action="store_true", help="a few files of the last two releases")
    parser.add_argument("--release", nargs="+", choices=checked_releases(), help="the tests of these releases")
    parser.add_argument("--suite", nargs="+", choices=SUITES, default=list(SUITES), help="only these suites")
    parser.add_argument(
        "--clients",
        nargs="+",
        default=["current", "own"],
        metavar="WHICH",
        help="current (the working tree), own (the release's), or a release or Git revision in place of current",
    )
    return parser


if __name__ == "__main__":
    run(main)
