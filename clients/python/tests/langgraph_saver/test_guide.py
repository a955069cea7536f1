"""The programs in LANGGRAPH.md."""

import pytest
from guide import CLIENT, check_pieces, output, pointed_at, programs
from raftd import Client


@pytest.mark.ci
def test_the_second_run_answers_the_first_and_the_pieces_go_on(urls, capsys):
    program, *pieces = programs(CLIENT / "LANGGRAPH.md")
    assert output(program, urls) == "none\n"
    exec(pointed_at(urls, program), names := {})
    assert capsys.readouterr().out == "yes\n"
    with Client(*urls) as names["client"]:
        check_pieces(pieces, **names)
