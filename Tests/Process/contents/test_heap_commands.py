"""raftctl heap, and backups with contents."""

import json
import shutil

import pytest
from support.commands import run
from support.heaps import MIB, expect, get, noise, sha256, store, wait_verdict
from support.waiting import eventually


@pytest.fixture
def raftctl(programs, member, tmp_path, monkeypatch):
    """Runs a line in the test's folder, checks its exit status, and returns its output."""
    monkeypatch.setenv("RAFTCTL_ENDPOINTS", member.cluster_address)

    def type_in(line, status=0, before=""):
        outcome = run("sh", "-c", f'{before} "$0" {line}', programs.raftctl, cwd=tmp_path)
        assert outcome.status == status, outcome.output
        return outcome.output

    return type_in


def restore(raftctl, node, words):
    node.kill()
    node.wipe()
    output = raftctl(f"restore {words} {node.data} --node-id node1 --advertise-addr {node.cluster_address}")
    node.start()
    eventually("the node to be ready", lambda: node.is_ready)
    return output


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


def test_a_backup_moves_only_what_is_new(raftctl, member):
    for heap in ("first", "second"):
        data = store(member, heap)
        assert json.loads(raftctl(f"backup {heap} --contents chunks --output json"))["new_contents_bytes"] == len(data)
    restore(raftctl, member, "second --contents chunks")
    for heap in ("first", "second"):
        expect(member, heap, noise(heap))
    expect(member, "third", store(member, "third"))


def test_contents_can_follow_a_restore(raftctl, member, tmp_path):
    data = store(member, "h")
    assert "give --contents DIR" in raftctl("backup bare")
    raftctl("backup whole --contents chunks")
    assert "1 heap (h) are not restored" in restore(raftctl, member, "bare")
    wait_verdict(member, "copy the files of a backup into contents/")
    assert "MISSING" in raftctl("status", status=1)
    assert "all but the contents of 1 heap (h)" in raftctl("backup lacking --contents other", status=1)
    shutil.copytree(tmp_path / "chunks", member.directory / "contents", dirs_exist_ok=True)
    wait_verdict(member, "Healthy")
    expect(member, "h", data)


def test_a_backup_mends_its_own_rotten_files(raftctl, member, tmp_path):
    data = store(member, "h", b"sound")
    raftctl("backup first --contents chunks")
    (file,) = (tmp_path / "chunks").iterdir()
    file.write_bytes(b"round")
    assert f"{file.name} is damaged" in raftctl("backup second --contents chunks")
    assert file.read_bytes() == data
