"""Tables, headings and tables of contents."""

import re
from collections.abc import Iterable, Sequence

CODE_SPAN = re.compile(r"(`[^`]*`)")


def prose(text: str) -> str:
    """Text from the code as one line of Markdown. Code spans are kept, and options become code spans."""
    parts = CODE_SPAN.split(" ".join(text.split()))
    parts[::2] = [re.sub(r"(?<![\w-])--[a-z][a-z-]*", r"`\g<0>`", _escaped(part)) for part in parts[::2]]
    return "".join(parts)


def _escaped(text: str) -> str:
    # A bracket is harmless unless it makes a link.
    return re.sub(r"[*<]|(?<=\])\(", r"\\\g<0>", text)


def codes(names: Iterable[object]) -> str:
    return ", ".join(f"`{name}`" for name in names)


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Leaves out the columns that are empty in every row."""
    body = list(rows)
    used = [column for column in range(len(head)) if any(row[column] for row in body)]
    lines = [[row[column].replace("|", r"\|") for column in used] for row in [head, ["---"] * len(head), *body]]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines) if body else ""


def blocks(*texts: str) -> str:
    return "\n\n".join(text for text in texts if text)


def anchor(heading: str) -> str:
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def link(heading: str, text: str = "") -> str:
    return f"[{text or heading}](#{anchor(heading)})"


def contents(page: str) -> str:
    """Links to the page's sections."""
    return "\n".join(f"- {link(heading)}" for heading in re.findall(r"(?m)^## (.+)$", page))
