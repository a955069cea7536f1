"""The few lines of a failure's output that give its reason."""

import re

LINES = 6
WIDTH = 240
MARK = re.compile(r"^(VIOLATED|VIOLATION|✖ failing tests)|recorded an issue|Fatal error|\berror: ")
"""Where a scenario, Node.js, Swift Testing or a compiler reports a failure."""


def reason_in(output: str) -> list[str]:
    """The lines from the first report of a failure on. Without one, the last lines."""
    lines = _lines(output)
    start = next((number for number, line in enumerate(lines) if MARK.search(line)), max(0, len(lines) - LINES))
    return [line[:WIDTH] for line in lines[start : start + LINES]]


def reason_of_test(message: str, output: str) -> list[str]:
    """`message` is that of the exception, and `output` what the test and its children printed."""
    lines = _lines(message)
    if "<Popen:" in message and output.strip():
        return reason_in(output)
    # pytest appends the expression to an assertion's own message, which often ends with a command's output.
    end = next((number for number, line in enumerate(lines) if number and line.startswith("assert ")), None)
    is_comparison = message.removeprefix("AssertionError: ").startswith("assert ")
    chosen = lines[:LINES] if is_comparison else lines[:1] + lines[1:end][1 - LINES :]
    return [line[:WIDTH] for line in chosen]


def _lines(text: str) -> list[str]:
    return [line.strip() for line in text.splitlines() if line.strip()]
