"""The programs in README.md."""

from contextlib import chdir
from pathlib import Path

from guide import CLIENT, check_pieces, output, programs
from raftd import Client

FIRST, *PIECES = programs(CLIENT / "README.md")


def test_it_resumes_its_session(urls: list[str], tmp_path: Path) -> None:
    assert output(FIRST, urls).splitlines() == ["0 None -> heap-0"]
    assert output(FIRST, urls).splitlines() == ["0 None -> heap-0", "1 heap-0 -> heap-1"]
    with Client(*urls) as client, chdir(tmp_path):
        check_pieces(PIECES, client, session=client.session("alpha"))
