"""The list of benchmarks in docs/benchmarks/README.md."""

import re

from testbed.programs import REPOSITORY


def test_every_benchmark_has_one_line():
    page = (REPOSITORY / "docs/benchmarks/README.md").read_text()
    section = page.partition("\n## All benchmarks\n")[2].partition("\n## ")[0]
    scripts = sorted(path.name for path in (REPOSITORY / "scripts/measure").iterdir())
    assert re.findall(r"(?m)^\| `([\w-]+)` \| \S", section) == scripts
