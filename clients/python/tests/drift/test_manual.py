"""docs/stability.md names the releases that the adapters' errors name."""

from raftd._adapters.frameworks import TESTED
from testbed.programs import REPOSITORY


def test_the_table_of_tested_versions():
    page = (REPOSITORY / "docs/stability.md").read_text()
    for package, versions in TESTED.items():
        assert f"| `{package}` | {', '.join(dict.fromkeys(versions))} |" in page
