"""The reference names the releases that the adapters' errors name."""

from raftd._frameworks import TESTED
from testbed.programs import REPOSITORY


def test_the_table_of_tested_versions():
    page = (REPOSITORY / "docs/reference/framework-replies.md").read_text()
    for package, (oldest, newest) in TESTED.items():
        assert f"| `{package}` | {oldest} | {newest} |" in page
