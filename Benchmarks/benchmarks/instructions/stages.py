"""The instructions of a request by stage. A stage is a set of functions, with all that they call."""

import re
import subprocess
from collections import Counter
from collections.abc import Iterable, Mapping

from testbed.figures import table

PART = "  "
"""Begins a stage that is a part of the one above."""
STAGES = {
    "parsing HTTP": ("ServerConnection.receive(",),
    "checking the route's inputs": ("Routes.admit(",),
    "from the request to a command or query": ("APIRequest.call(",),
    "encoding the command": ("Command.encode(into:",),
    "messages to peers, and their responses": ("PeerLinks.send(", "HTTPClient.received("),
    "applying the command": ("StateMachine.apply(",),
    f"{PART}decoding it": ("Command.init(readingToEndOf:",),
    "reading the state": ("Replica.result(of:",),
    "responding": ("ReplicaDriver.answer(",),
    "serving readers": ("LogStreams.applied(",),
    f"{PART}encoding entries": ("EntryBatch.",),
    f"{PART}finding the log": ("StateMachine.sessionView(",),
    f"{PART}control events": ("StreamControl.appendEvent(",),
}
"""The beginnings of the functions' names. An inlined function counts for its caller."""
FUNCTION = re.compile(r"(c?fn)=\((\d+)\)(?: (.+))?")

Calls = Counter[tuple[str, str]]
"""The inclusive instructions by caller and callee."""


def calls(lines: Iterable[str]) -> Calls:
    """Reads a dump of callgrind, in which the line after `calls=` has the cost of those calls."""
    names: dict[str, str] = {}
    current = {"fn": "", "cfn": ""}
    found: Calls = Counter()
    is_call = False
    for line in lines:
        if is_call:
            found[current["fn"], current["cfn"]] += int(line.split()[1])
        elif function := FUNCTION.match(line):
            role, number, name = function.groups()
            current[role] = names.setdefault(number, name)
        is_call = line.startswith("calls=")
    return found


def demangled(found: Calls) -> Calls:
    names = sorted({name for pair in found for name in pair})
    text = subprocess.check_output(["swift", "demangle", "--simplified"], input="\n".join(names), text=True)
    plain = dict(zip(names, (line.removeprefix("specialized ") for line in text.splitlines()), strict=True))
    result: Calls = Counter()
    for (caller, callee), cost in found.items():
        result[plain[caller], plain[callee]] += cost
    return result


def split(found: Calls, total: int, stages: Mapping[str, tuple[str, ...]] = STAGES) -> Counter[str]:
    costs: Counter[str] = Counter()
    for stage, functions in stages.items():
        # Callgrind marks a recursive call with an apostrophe. Its cost is part of the outer call's.
        costs[stage] = sum(
            cost
            for (caller, callee), cost in found.items()
            if callee.startswith(functions) and not caller.startswith(functions) and "'" not in callee
        )
    costs["other"] = total - sum(cost for stage, cost in costs.items() if not stage.startswith(PART))
    costs["all"] = total
    return costs


def comparison(name: str, by_role: Mapping[str, Mapping[str, int]]) -> str:
    """A table with a column for each role. It omits the stages that the request does not have."""
    stages = [stage for stage in next(iter(by_role.values())) if any(each[stage] for each in by_role.values())]
    width = max(map(len, [name, *stages]))
    rows = [[stage.ljust(width), *(f"{each[stage]:,}" for each in by_role.values())] for stage in stages]
    return table([[name.ljust(width), *by_role], *rows])
