"""Ranks texts by the words that they share with a query, with the results of ADK's InMemoryMemoryService."""

import re
import unicodedata
from collections.abc import Iterable
from functools import lru_cache

# These patterns apply to the classes of a text's characters.
WORD = re.compile("[LO][LOM]*")
WORD_OR_SCRIPT_RUN = (WORD, re.compile("L[LM]*|O[OM]*"))


def ranked(query: str, texts: Iterable[str]) -> list[int]:
    """The positions of the texts that match: most words first, and then in their order."""
    query = unicodedata.normalize("NFC", query)
    wanted = _words(query, WORD_OR_SCRIPT_RUN)
    # Some scripts have no spaces, so a word that is not ASCII also matches within a word.
    substrings = {word for word in _words(query, [WORD]) if not word.isascii()}
    scores = {}
    for position, original in enumerate(texts):
        text = unicodedata.normalize("NFC", original)
        lower = text.lower()
        if matches := wanted & _words(text, WORD_OR_SCRIPT_RUN) | {word for word in substrings if word in lower}:
            scores[position] = len(matches)
    return sorted(scores, key=lambda position: -scores[position])


def _words(text: str, patterns: Iterable[re.Pattern[str]]) -> set[str]:
    if text.isascii():
        return set(re.findall(r"\w+", text.lower()))
    classes = "".join(map(_class_of, text))
    return {text[each.start() : each.end()].lower() for pattern in patterns for each in pattern.finditer(classes)}


@lru_cache(maxsize=1 << 14)
def _class_of(character: str) -> str:
    """L: ASCII or Latin. O: another script. M: a combining mark. A space: not part of a word."""
    if unicodedata.category(character).startswith("M"):
        return "M"
    if not character.isalnum() and character != "_":
        return " "
    return "L" if character.isascii() or unicodedata.name(character, "").startswith("LATIN") else "O"
