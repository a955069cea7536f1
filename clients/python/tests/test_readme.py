"""The programs in README.md."""

from contextlib import chdir
from pathlib import Path

from guide import CLIENT, check_pieces, output, programs
from raftd import Client

FIRST, *PIECES = programs(CLIENT / "README.md")


def test_it_continues_its_conversation(urls: list[str], tmp_path: Path) -> None:
    for runs in (1, 2):
        assert output(FIRST, urls).splitlines() == ["user Hi", "assistant Hello"] * runs
    with Client(*urls) as client, chdir(tmp_path):
        check_pieces(PIECES, client)
