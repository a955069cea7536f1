"""Usage: python -m differential.recorder CHECKOUT URL

Reads one program from each line of stdin, runs it on that checkout's client, and prints its record as a JSON line."""

import asyncio
import json
import sys
from contextlib import redirect_stdout, suppress
from pathlib import Path

import raftd

from . import applications, conversations, python_calls


def main(checkout: str, url: str) -> None:
    if not Path(raftd.__file__).is_relative_to(checkout):
        raise SystemExit(f"raftd is imported from {raftd.__file__} instead of {checkout}")
    for program in map(json.loads, sys.stdin):
        with redirect_stdout(sys.stderr):
            if "calls" in program:
                run = python_calls.record(url, program["suite"] == "blocking", program["calls"])
            elif program["suite"] in applications.APPLICATIONS:
                run = applications.record(url, program["suite"], program["seed"])
            else:
                run = conversations.record(url, **program)
            record = asyncio.run(run)
        print(json.dumps(record), flush=True)


if __name__ == "__main__":
    with suppress(KeyboardInterrupt):
        main(*sys.argv[1:])
