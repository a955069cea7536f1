"""Writes or checks the pages."""

import difflib
import sys
from pathlib import Path

from testbed.programs import REPOSITORY
from testbed.running import Arguments

from .failure import SourceMismatch
from .parts import parts, read
from .swift import SwiftSources
from .template import render

TEMPLATES = Path(__file__).with_name("pages")
OUTPUT = REPOSITORY / "docs" / "reference"
SHOWN_LINES = 20
"""Of the difference between a stale page and the generated one."""


def main(usage: str) -> int:
    known = sorted(template.name for template in TEMPLATES.glob("*.md"))
    parser = Arguments(usage)
    parser.add_argument("--check", action="store_true", help="change nothing")
    parser.add_argument("--output", type=Path, default=OUTPUT, metavar="DIR", help="instead of docs/reference")
    parser.add_argument("pages", nargs="*", metavar="PAGE", help=", ".join(known))
    options = parser.parse_args()
    for name in set(options.pages) - set(known):
        parser.error(f"there is no page {name}: choose from {', '.join(known)}")
    try:
        pages = generate(options.pages or known)
    except SourceMismatch as mismatch:
        sys.exit(f"scripts/reference: {mismatch}")
    if options.check:
        return check(pages, options.output)
    options.output.mkdir(parents=True, exist_ok=True)
    for name, page in pages.items():
        (options.output / name).write_text(page, encoding="utf-8")
    return 0


def generate(names: list[str]) -> dict[str, str]:
    swift = SwiftSources(read(REPOSITORY / "Sources", "**/*.swift"))
    generated = parts(swift)
    templates = read(TEMPLATES, "*.md")
    return {name: render(name, templates[name], swift, generated) for name in names}


def check(pages: dict[str, str], folder: Path) -> int:
    present = read(folder, "*.md")
    stale = [name for name in pages if present.get(name) != pages[name]]
    for name in stale:
        print(f"{folder / name} is stale: run scripts/reference")
        old, new = present.get(name, "").splitlines(), pages[name].splitlines()
        print(*list(difflib.unified_diff(old, new, n=0, lineterm=""))[2:][:SHOWN_LINES], sep="\n")
    return 1 if stale else 0
