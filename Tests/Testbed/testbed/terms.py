"""Terms and their leaders, by the logs of the nodes."""

import re
from collections import Counter
from pathlib import Path

LEADS = re.compile(r"\binfo +leader in term (\d+)")


def elections(logs: list[Path]) -> Counter[int]:
    """The number of times that a node began to lead each term."""
    return Counter(
        int(match[1]) for log in logs if log.exists() for match in LEADS.finditer(log.read_text(errors="replace"))
    )


def doubled_terms(logs: list[Path]) -> list[str]:
    """The violations. A node that takes up a term leads it once, so that a term is named once in all logs together."""
    counts = sorted(elections(logs).items())
    doubled = [f"term {term} was led {count} times" for term, count in counts if count > 1]
    return doubled if counts else [f"no log matches /{LEADS.pattern}/"]
