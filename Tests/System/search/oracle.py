"""The results that a search must have, from Python's Unicode data and from the texts that a generator made visible."""

import re
import unicodedata
from dataclasses import dataclass, field
from functools import cache

PLAIN = str.maketrans({"\u0131": "i", "ø": "o", "ł": "l", "œ": "oe", "\u2019": "'", "\u2011": "-", "\u2010": "-"})
IGNORED = re.compile("[\u0300-\u036f\u05b0-\u05bd\u05c1\u064b-\u0655\xad\u200d\ufe0f]")
EMPHASIS = re.compile("[*`]*([\\u4e00-\\u9fff])[*`]*")
SPACED = "[0-9a-z\u00df-\u052f]"
"""A character of a script that separates its words."""


@dataclass
class Chat:
    title: str = ""
    visible: list[str] = field(default_factory=list)
    """The text of each entry."""
    stored: list[object] = field(default_factory=list)


@cache
def folded(text: str) -> str:
    text = EMPHASIS.sub(r"\1", text)
    return IGNORED.sub("", unicodedata.normalize("NFKD", text).casefold()).translate(PLAIN)


def has(text: str, word: str) -> bool:
    word = folded(word)
    return bool(re.search((f"(?<!{SPACED})" if re.match(SPACED, word) else "") + re.escape(word), folded(text)))


def by_words(chat: Chat, words: list[str]) -> list[int]:
    found: list[int] = []
    missing = set(words)
    for index, text in reversed(list(enumerate(chat.visible))):
        present = {word for word in words if has(text, word)}
        if present >= (missing or set(words)):
            found.append(index)
        missing -= present
    return [0] if missing and all(has(chat.title, word) for word in missing) else found


def by_substring(chat: Chat, text: str) -> list[int]:
    def contains(value: object) -> bool:
        if isinstance(value, dict | list):
            return any(map(contains, value.values() if isinstance(value, dict) else value))
        return isinstance(value, str) and caseless(text) in caseless(value)

    def caseless(text: str) -> str:
        return text.replace("İ", "i").upper().casefold()

    return [index for index, data in enumerate(chat.stored) if contains(data)][::-1]
