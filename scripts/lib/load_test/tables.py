"""The tables of the report."""

from collections.abc import Sequence
from html import escape


def table(columns: list[str], rows: list[list[str]], numbers: Sequence[str]) -> str:
    """On a narrow screen, the columns of `numbers` share a line, and each other cell gets its own."""
    attributes = ["" if column in numbers else f' class="text" data-label="{column}"' for column in columns]

    def row(tag: str, cells: list[str]) -> str:
        parts = (f"<{tag}{more}>{escape(cell)}</{tag}>" for more, cell in zip(attributes, cells, strict=True))
        return f"<tr>{''.join(parts)}</tr>\n"

    body = row("th", columns) + "".join(row("td", cells) for cells in rows)
    return f'<table style="--numbers: {len(numbers)}">{body}</table>'
