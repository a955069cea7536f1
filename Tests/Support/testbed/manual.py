"""The commands of the manual's pages, as scripts that fail where a page is wrong."""

import re
import shlex
from pathlib import Path

from .programs import REPOSITORY

PRELUDE = 'set -ex; printed=$(mktemp); curl() { command curl --fail "$@"; }'
"""The shell shows each command, and ends at the first failure or HTTP error."""


def blocks(page: str | Path, language: str = "sh") -> list[str]:
    """The page's fenced blocks of that language, in order."""
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```", (REPOSITORY / page).read_text())


def checked(commands: str) -> str:
    """Bash for a shell that has run PRELUDE: each line must succeed, and print what a comment behind it says."""
    return "\n".join(map(_checked_line, commands.splitlines()))


def _checked_line(line: str) -> str:
    command, _, expected = line.partition("  # ")
    # `set -e` alone overlooks a failure to the left of `&&`.
    command += "\ntest $? = 0"
    if not expected:
        return command
    return f'{{ {command}\n}} >"$printed"; cat "$printed"; grep -qF -- {shlex.quote(expected)} "$printed"'
