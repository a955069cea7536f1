"""Usage: scripts/lib/python -m decompositions

Writes the search's table of Unicode decompositions, from the data of this Python.
"""

import sys
import unicodedata
from itertools import groupby
from pathlib import Path

TARGET = Path(__file__).resolve().parents[2] / "Sources/Core/StateMachine/Search/Decompositions.swift"
HEAD = f'''// Generated from Unicode {unicodedata.unidata_version} by `scripts/lib/python -m decompositions`.

/// The NFKD forms, which the standard library does not offer. Hangul syllables are computed instead.
/// Each word is a scalar and then its decomposition without spaces. Later words override earlier ones.
let decompositions: String = #"""
'''
SIMPLIFIED = "Øo øo Łl łl Đd đd Ħh ħh Æae æae Œoe œoe \u2018' \u2019' \u02bc' \xb4'"
"""Letters and apostrophes that Unicode does not decompose to what people type."""


def word(character: str) -> str:
    parts = unicodedata.normalize("NFKD", character).replace(" ", "")
    return character + parts if parts else ""


def main() -> None:
    characters = filter(unicodedata.decomposition, map(chr, range(sys.maxunicode + 1)))
    words = filter(None, (word(each) for each in characters if not "\uac00" <= each <= "\ud7a3"))
    lines = [f"    {' '.join(group)}\n" for _, group in groupby(words, lambda each: ord(each[0]) >> 12)]
    TARGET.write_text(HEAD + "".join(lines) + f'    {SIMPLIFIED}\n    """#\n', encoding="utf-8")


if __name__ == "__main__":
    main()
