"""Text and paths as editors, shells and environment files deliver them."""

import codecs
import os
from string import whitespace

PADDING = whitespace + "\ufeff\u00a0"
"""What may surround a value without belonging to it."""

_MARKS = {
    codecs.BOM_UTF32_LE: "utf-32",
    codecs.BOM_UTF32_BE: "utf-32",
    codecs.BOM_UTF16_LE: "utf-16",
    codecs.BOM_UTF16_BE: "utf-16",
}


def text_of(saved: bytes) -> str:
    """Decodes UTF-8, UTF-16 or UTF-32, for files that should hold only ASCII. Invalid bytes become U+FFFD."""
    unmarked = "utf-16-be" if saved[:1] == b"\0" else "utf-16-le" if saved[1:2] == b"\0" else "utf-8"
    encoding = next((name for mark, name in _MARKS.items() if saved.startswith(mark)), unmarked)
    return saved.decode(encoding, errors="replace").replace("\ufeff", "")


def expanded(path: str | os.PathLike[str]) -> str:
    """With `~` as the home directory, unless something has that literal name."""
    text = os.fsdecode(path)
    return text if os.path.lexists(text.partition(os.sep)[0]) else os.path.expanduser(text)


def located(path: str | os.PathLike[str]) -> str:
    """The path of a file to read: also without padding, such as a trailing CR, unless it exists as it is."""
    text = os.fsdecode(path)
    return text if os.path.lexists(text) else expanded(text.strip(PADDING))
