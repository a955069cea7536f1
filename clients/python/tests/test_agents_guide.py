"""The programs in docs/agents/building-agents.md."""

from guide import REPOSITORY, check_pieces, output, programs
from raftd import Client

FIRST, *PIECES = programs(REPOSITORY / "docs/agents/building-agents.md")


def test_the_agent_resumes(urls: list[str]) -> None:
    assert len([line for line in FIRST.splitlines() if line]) == 10
    for expected in ("[0]\n", "[0, 1]\n", "[0, 1, 2]\n"):
        assert output(FIRST, urls) == expected


def test_the_pieces_go_on_from_each_other(urls: list[str]) -> None:
    with Client(*urls) as client:
        check_pieces(PIECES, client)
