"""docs/stability.md names the versions that the test jobs use."""

import re

from raftd._adapters.frameworks import TESTED
from testbed.history import RELEASED, releases
from testbed.packages import pins
from testbed.programs import REPOSITORY

DEBIAN = {"bookworm": "12", "trixie": "13"}


def find(pattern: str, files: str) -> list[str]:
    """Reads the jobs' sources, since one feature's tests may not import another's."""
    found = [each for path in REPOSITORY.glob(files) for each in re.findall(pattern, path.read_text())]
    assert found, f"{files} no longer has {pattern}: update this test"
    return found


def ordered(versions: list[str]) -> list[str]:
    return sorted(set(versions), key=lambda version: [int(part) for part in version.split(".")])


def test_the_tables_have_exactly_the_versions_of_the_jobs():
    pythons = ordered(find(r'"python=(3\.\d+)', "Tests/System/compatibility/interpreters.py"))
    pinned = dict(re.sub(r"\[.*]", "", pin).split("==") for pin in pins("dev"))
    suites = find(r'(?:bootstrap|FreshSystem)\(\w+, "(\w+)"', "Tests/System/packaging/*.py")
    oldest_swift = find(r"Swift version (\d+\.\d+)", "Tests/System/packaging/test_fresh_system.py")
    versions = {
        "Debian on x86-64": [DEBIAN[each] for each in suites if each != "sid"],
        "Swift": oldest_swift + find(r"swift:([\d.]+)-", "deploy/container/Containerfile"),
        **{f"`{package}`": [oldest, pinned[package]] for package, (oldest, _) in TESTED.items()},
    }
    expected = {name: ", ".join(ordered(each)) for name, each in versions.items()}
    expected["Python"] = f"{pythons[0]} to {pythons[-1]}"
    assert dict(find(r"(?m)^\| (.+) \| (\d.*) \|$", "docs/stability.md")) == expected


def test_the_upgrade_tests_cover_the_releases_that_the_page_promises():
    released = list(releases())
    assert [each for each in released if not (RELEASED / each / "data.tar.xz").exists()] == []
    assert find(r'LAST_RELEASE = "(.+)"', "Tests/System/upgrades/rolling.py") == released[-1:]
    assert find(r"These steps upgrade (\S+) to", "docs/operations/upgrade.md") == released[-1:]


def test_the_oldest_swift_of_the_readme_has_a_job():
    tested = find(r"Swift version (\d+\.\d+)", "Tests/System/packaging/test_fresh_system.py")
    assert find(r"\[Swift]\S+ ([\d.]+) or later", "README.md") == tested


def test_the_readme_links_the_page():
    assert "](docs/stability.md)" in (REPOSITORY / "README.md").read_text()
