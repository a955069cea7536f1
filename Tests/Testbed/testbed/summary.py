"""Usage: python -m testbed.summary REPORT...

Prints the failures and the counts of the JUnit reports that exist."""

import re
import shlex
import sys
from pathlib import Path
from xml.etree import ElementTree

REASON_CHARACTERS = 600


def summarize(report: Path) -> list[str]:
    try:
        cases = list(ElementTree.parse(report).iter("testcase"))
    except ElementTree.ParseError:
        return [f"{report.stem}: the test process ended without a complete report"]
    failures = []
    for case in cases:
        if problems := case.findall("failure") + case.findall("error"):
            reason = " ".join(problems[0].get("message", "").split())[:REASON_CHARACTERS]
            failures.append(f"FAILED {case.get('name')}: {reason}\n  rerun: {_rerun(report, case)}")
    skipped = sum(case.find("skipped") is not None for case in cases)
    passed = len(cases) - len(failures) - skipped
    return [*failures, f"{report.stem}: {passed} passed, {len(failures)} failed, {skipped} skipped"]


def _rerun(report: Path, case: ElementTree.Element) -> str:
    tier, _, part = report.stem.partition(".")[0].partition("-")
    command = "scripts/test" if tier == "quick" else f"scripts/test --{tier}"
    if part == "swift":
        name = f"{case.get('classname', '').rpartition('.')[2]}/{re.escape(case.get('name', ''))}"
        return f"{command} --filter {shlex.quote(name)}"
    recorded = case.find("properties/property[@name='rerun']")
    return f"{command} {part}" if recorded is None else recorded.attrib["value"]


if __name__ == "__main__":
    for path in filter(Path.exists, map(Path, sys.argv[1:])):
        print(*summarize(path), sep="\n")
