"""Ranks texts by the words that they share with a query, as ADK's InMemoryMemoryService does.

In scripts without spaces, ADK takes a whole clause for a word. Here, each pair of adjacent characters also counts."""

import re
import unicodedata
from collections import defaultdict
from collections.abc import Iterable, Sequence
from functools import lru_cache
from itertools import pairwise
from math import log

# These patterns apply to the classes of a text's characters.
WORD = re.compile("[LO][LOM]*")
WORD_OR_SCRIPT_RUN = (WORD, re.compile("L[LM]*|O[OM]*"))
CHARACTER = re.compile("OM*")

KEYCAP = re.compile("[0-9]\ufe0f?\u20e3")
"""A digit's emoji, which is a word of its own."""
HAN = "\u3005-\u3007\u3400-\u9fff\uf900-\ufaff\U00020000-\U0003ffff"
KANA = "\u3041-\u309a\u309d-\u309f\u30a1-\u30fa\u30fc-\u30ff\uff66-\uff9f"
THAI_LAO_MYANMAR_KHMER = "\u0e01-\u0eff\u1000-\u109f\u1780-\u17d3"
UNSPACED_RUN = re.compile(f"[{HAN}{KANA}{THAI_LAO_MYANMAR_KHMER}]+")
FUNCTION_WORDS = "的了是在有和吗嗎呢吧我你您他她它们們这這那哪个個什么麼叫很不也都"
HAN_RUN = re.compile(f"(?:(?![{FUNCTION_WORDS}])[{HAN}])+")
"""A run of one character is a word, such as 猫 in 我的猫叫什么 and in 猫の名前."""


def ranked(query: str, texts: Sequence[str]) -> list[int]:
    """The positions of the texts that match: highest score first, and then in their order. A word scores 1. A fragment
    scores less the more texts have it, since most pairs are grammar, or span two words."""
    query = unicodedata.normalize("NFC", query)
    wanted = _words(query, WORD_OR_SCRIPT_RUN)
    # Some scripts have no spaces, so a word that is not ASCII also matches within a word.
    substrings = {word for word in _words(query, [WORD]) if not word.isascii()}
    holders: dict[str, list[int]] = {fragment: [] for fragment in sorted(_fragments(query))}
    scores: dict[int, float] = defaultdict(float)
    for position, original in enumerate(texts):
        text = unicodedata.normalize("NFC", original)
        lower = text.lower()
        # Splitting a text is slow, and most contain no word of the query. Only the lower case of Σ depends on context.
        if "Σ" in text or any(word in lower for word in wanted):
            matches = wanted & _words(text, WORD_OR_SCRIPT_RUN) | {word for word in substrings if word in lower}
            if matches:
                scores[position] = len(matches)
        for fragment, positions in holders.items():
            if fragment in text:
                positions.append(position)
    for positions in filter(None, holders.values()):
        weight = log(1 + len(texts) / len(positions)) / log(1 + len(texts))
        for position in positions:
            scores[position] += weight
    return sorted(sorted(scores), key=scores.__getitem__, reverse=True)


def _fragments(query: str) -> set[str]:
    """The pairs of characters in scripts without spaces, each with its marks, and the words of one Han character."""
    fragments = {run for run in HAN_RUN.findall(query) if len(run) == 1}
    for run in UNSPACED_RUN.findall(query):
        characters = CHARACTER.finditer("".join(map(_class_of, run)))
        fragments.update(run[first.start() : second.end()] for first, second in pairwise(characters))
    return fragments


def _words(text: str, patterns: Iterable[re.Pattern[str]]) -> set[str]:
    if text.isascii():
        return set(re.findall(r"\w+", text.lower()))
    text = KEYCAP.sub(r" \g<0> ", text)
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
