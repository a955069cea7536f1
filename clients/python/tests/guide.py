"""The programs in a document, as a reader runs them."""

import asyncio
import io
import re
import subprocess
import sys
from collections.abc import AsyncIterator, Coroutine, Iterable
from contextlib import asynccontextmanager, redirect_stdout
from pathlib import Path
from typing import Any

from raftd import Client
from testbed import manual

CLIENT = Path(__file__).resolve().parents[1]
REPOSITORY = CLIENT.parents[1]


def programs(document: Path) -> list[str]:
    return manual.blocks(document, "python")


def framework_example(containing: str) -> dict[str, Any]:
    """The names that this example of docs/agents/frameworks.md defines."""
    (program,) = [each for each in programs(REPOSITORY / "docs/agents/frameworks.md") if containing in each]
    names: dict[str, Any] = {}
    exec(program, names)
    return names


def queue_rules() -> list[str]:
    """Those that docs/agents/frameworks.md adds for every framework."""
    return re.findall(r"--write '(\w+/queues/.+?)'", (REPOSITORY / "docs/agents/frameworks.md").read_text())


@asynccontextmanager
async def working(worker: Coroutine[Any, Any, None]) -> AsyncIterator[None]:
    """Runs a queue's worker during the block, and raises its error."""
    async with asyncio.TaskGroup() as group:
        task = group.create_task(worker)
        yield
        task.cancel()


def pointed_at(urls: list[str], program: str) -> str:
    """The program with the nodes of a test in place of those that a reader has."""
    for number, url in enumerate(urls, start=1):
        assert f"http://127.0.0.1:800{number}" in program
        program = program.replace(f"http://127.0.0.1:800{number}", url)
    return program


def output(program: str, urls: list[str]) -> str:
    """What it prints on its own."""
    command = [sys.executable, "-c", pointed_at(urls, program)]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def check_pieces(pieces: Iterable[str], client: Client, **names: object) -> None:
    """They go on from each other, and know these names. A comment behind `print` is what must be printed."""
    known = {"client": client, **names}
    for piece in pieces:
        with redirect_stdout(io.StringIO()) as printed:
            exec(piece, known)
        assert printed.getvalue().splitlines() == re.findall(r"print\(.*\)  # (.+)", piece)
