"""The commands of the manual's pages, as scripts that fail where a page is wrong."""

import re
import shlex
from pathlib import Path

from .programs import REPOSITORY

PRELUDE = 'set -ex; printed=$(mktemp); curl() { command curl --fail "$@"; }'
"""The shell shows each command, and ends at the first failure or HTTP error."""
UNITS = "B|[KMGT]iB|µs|ms|s|min"
ROLES = [("leader", "follower"), ("yes", "-")]
"""Words that an election exchanges."""
PORTS = [1, 2, 3, 4, 1001, 1002, 1003, 1004]
"""The ports of the examples, as offsets from 7000."""


def blocks(page: str | Path, language: str = "sh") -> list[str]:
    """The page's fenced blocks of that language, in order."""
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```", (REPOSITORY / page).read_text())


def on_ports(base: int, text: str) -> str:
    """The text with its PORTS moved from 7000 to `base`."""
    return re.sub(r"[78]00[1-4]", lambda port: str(base + int(port[0]) - 7000), text)


def checked(commands: str) -> str:
    """Bash for a shell that has run PRELUDE: each line must succeed, and print what a comment after it says and
    the `#>` lines below it show."""
    return "\n".join(_checked_line(*each.split("\n#> ")) for each in re.split(r"\n(?!#> )", commands.rstrip("\n")))


def _checked_line(line: str, *shown: str) -> str:
    command, _, expected = line.partition("  # ")
    # `set -e` alone overlooks a failure to the left of `&&`.
    command += "\ntest $? = 0"
    checks = [f"-qF -- {shlex.quote(expected)}"] if expected else []
    checks += [f"-qxE -- {shlex.quote(_line_pattern(each))}" for each in shown]
    if not checks:
        return command
    return f'{{ {command}\n}} >"$printed"; cat "$printed"' + "".join(f'; grep {each} "$printed"' for each in checks)


def _line_pattern(shown: str) -> str:
    """Matches the line with any numbers, units, plurals, ids, addresses, members, column widths, leader and shipper."""
    words = shown.split()
    return " +".join(map(_word_pattern, words, ["", *words])) + " *"


def _word_pattern(word: str, previous: str) -> str:
    if re.match(r"\(?\d|[0-9a-f]{16}|lag=|db\d[,.]", word):
        return "[^ ]*[0-9a-f][^ ]*"
    if previous == "by" and re.fullmatch(r"db\d", word):
        return "[^ ]+"
    for words in ROLES:
        if word in words:
            return f"({'|'.join(words)})"
    literal = re.sub(r"[.()[{|*+?^$\\]", r"\\\g<0>", word)
    if not previous[-1:].isdigit():
        return re.sub(r'(?<=":)\d+', "[0-9]+", literal)
    if unit := re.match(rf"({UNITS})\b", literal):
        return f"({UNITS}){literal[unit.end() :]}"
    return re.sub(r"^([a-z]+?)s?\b", r"\1s?", literal)
