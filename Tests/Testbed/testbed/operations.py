"""What the pages in docs/operations tell an operator to type."""

import re
from pathlib import Path
from textwrap import dedent

from . import manual
from .node import NodeFailure
from .programs import REPOSITORY

Block = tuple[str, str]
"""The language and the text of a fenced block."""

INSTALLATION = "Install a cluster"


def sections(page: str) -> dict[str, str]:
    """The texts of the page's sections of the second level, by heading."""
    _, *parts = re.split(r"(?m)^## (.*)\n", (REPOSITORY / "docs/operations" / page).read_text())
    return dict(zip(parts[::2], parts[1::2], strict=True))


def blocks(text: str) -> list[Block]:
    """The blocks that an operator types on the machines, or puts into their files."""
    return re.findall(r"(?ms)^```(sh|json|ini)\n(.*?)^```", text)


class Quotations:
    """The commands and messages that pages quote: every fenced block, and every code span of several words that begins
    in lower case. A test takes each one from here, and finally checks that none is left."""

    def __init__(self, *pages: str | Path):
        self._quoted: set[str] = set()
        self._taken: set[str] = set()
        for page in pages:
            parts = re.split(r"(?ms)^ *```\w*\n(.*?)^ *```", (REPOSITORY / "docs/operations" / page).read_text())
            self._quoted |= {_commands(dedent(block)) for block in parts[1::2]}
            spans = (" ".join(span.split()) for prose in parts[::2] for span in prose.split("`")[1::2])
            self._quoted |= {span for span in spans if re.match(r"[a-z/.][\w/.-]* ", span)}

    def take(self, start: str) -> str:
        """The only quotation that begins like this, in the form of `manual.checked`. Raises NodeFailure."""
        found = [each for each in self._quoted if each.startswith(start)]
        if len(found) != 1:
            raise NodeFailure(f"exactly one quotation must begin with `{start}`, but these do: {found}")
        return self.note(found[0])

    def note(self, block: str) -> str:
        """Takes a block that the caller has found itself, and returns it."""
        self._taken.add(_commands(block))
        return block

    def untaken(self) -> list[str]:
        """Consecutive words of a taken quotation, such as the name of a command, count as taken."""
        taken = [f" {' '.join(each.split())} " for each in self._taken]
        return sorted(each for each in self._quoted if not any(f" {' '.join(each.split())} " in text for text in taken))


def _commands(block: str) -> str:
    """Without the line that names the machines. The output after a prompt becomes `#>` lines."""
    text = re.sub(r"\A# on .*\n", "", block).strip()
    return text[2:].replace("\n", "\n#> ") if text.startswith("$ ") else text


def rclone_configuration(remote: dict[str, str]) -> str:
    """That of install.md, with the address, credentials and region of an `S3Server.remote`."""
    (text,) = manual.blocks("docs/operations/install.md", "ini")
    names = ("endpoint", "access_key_id", "secret_access_key")
    values = {name: remote[f"RCLONE_CONFIG_S3_{name.upper()}"] for name in names}
    for name, value in (values | {"region": "us-east-1"}).items():
        text, count = re.subn(rf"(?m)^{name} = .*", f"{name} = {value}", text)
        if count != 1:
            raise NodeFailure(f"install.md must set rclone's {name} once")
    return text
