"""raftctl heap."""

import json

import pytest
from testbed.support.commands import run
from testbed.support.heaps import MIB, get, noise, sha256


@pytest.fixture
def raftctl(programs, member, tmp_path, monkeypatch):
    """Runs a line in the test's folder, checks its exit status, and returns its output."""
    monkeypatch.setenv("RAFTCTL_ENDPOINTS", member.cluster_address)

    def type_in(line, status=0, before=""):
        outcome = run("sh", "-c", f'{before} "$0" {line}', programs.raftctl, cwd=tmp_path)
        assert outcome.status == status, outcome.output
        return outcome.output

    return type_in


@pytest.mark.parametrize("size", [0, 5 * MIB])
def test_files_and_pipes_go_in_and_out(raftctl, member, tmp_path, size):
    data = noise(1, size)
    (tmp_path / "in").write_bytes(data)
    raftctl("heap put a/file in --type image/png")
    assert get(member, "a%2Ffile").headers["content-type"] == "image/png"
    raftctl("heap put a/file in --create", status=3)
    raftctl("heap put pipe", before="cat in |")
    raftctl("heap get a/file out && cmp in out")
    raftctl("heap get pipe out", status=1)
    raftctl("heap get pipe | cmp in")
    listed = json.loads(raftctl("heap list a/ --output json"))
    assert (listed["heap"], listed["size"], listed["digest"]) == ("a/file", size, sha256(data))
    raftctl("heap delete pipe --if-revision 1", status=3)
    raftctl("heap delete pipe")
    raftctl("heap get pipe absent", status=2)
    assert not (tmp_path / "absent").exists()
