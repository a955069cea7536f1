"""`raftctl heap put` stores exactly the bytes of its source, or fails."""

import os
import time

import pytest
from testbed.proxy import Fault, Proxy
from testbed.support.commands import run
from testbed.support.heaps import MIB, expect, get, noise, store

SOURCES = {
    "file": '"$0" "$@" in',
    "redirected": '"$0" "$@" < in',
    "at an offset": '{ dd bs=1000 count=1 of=/dev/null status=none; "$0" "$@"; } < in',
    "pipe": 'cat in | "$0" "$@"',
    "pipe by name": 'cat in | "$0" "$@" /dev/stdin',
}
FAULTS = {
    "refuse": lambda _: Fault("refuse"),
    "cut": lambda offset: Fault("cut", offset),
    "stall": lambda offset: Fault(lambda: time.sleep(0.1), offset),
    "lose the response": lambda _: Fault("cut", 0, "response"),
}


@pytest.fixture
def upload(programs, member, tmp_path, cleanup):
    def through_proxy(on_upload):
        proxy = cleanup.enter_context(Proxy(member.client_port, on_upload=on_upload, hides_target=True))
        return lambda source, heap: run(
            "sh",
            "-c",
            SOURCES[source],
            programs.raftctl,
            "heap",
            "put",
            "--endpoints",
            proxy.address,
            heap,
            cwd=tmp_path,
        )

    return through_proxy


@pytest.mark.extended
def test_every_source_through_a_faulty_proxy(upload, member, tmp_path, random):
    faults = []
    put = upload(lambda: faults.pop() if faults else None)
    for source in SOURCES:
        for number, fault in enumerate(FAULTS):
            data, heap = noise(random.random(), random.randrange(2000, 3 * MIB)), f"{source}{number}".replace(" ", "-")
            (tmp_path / "in").write_bytes(data)
            faults[:] = [FAULTS[fault](random.randrange(len(data) - 1000)) for _ in range(2)]
            status, output = put(source, heap)
            assert len(faults) < 2, "the upload bypassed the proxy"
            assert status == 0 or (source.startswith("pipe") and fault != "stall"), output
            if status == 0 or get(member, heap).status != 404:
                expect(member, heap, data[1000:] if source == "at an offset" else data)


def rewrite(path):
    with path.open("r+b") as file:
        file.write(b"new")


def rewrite_keeping_the_time(path):
    before = path.stat()
    rewrite(path)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


def grow(path):
    os.truncate(path, 32 * MIB)


def rewrite_and_grow(path):
    rewrite(path)
    grow(path)


def shrink(path):
    os.truncate(path, 20 * MIB)


@pytest.mark.parametrize("change", [rewrite, rewrite_keeping_the_time, rewrite_and_grow, shrink])
def test_a_file_that_changes_is_not_stored(upload, member, tmp_path, change):
    """The file is larger than the socket buffers, so raftctl has not read its end when it changes."""
    before, path = store(member, "h", b"before"), tmp_path / "in"
    path.write_bytes(bytes(24 * MIB))
    os.utime(path, (0, 0))
    status, output = upload(lambda: Fault(lambda: change(path), MIB))("file", "h")
    assert status == 1 and "changed during the upload" in output, output
    expect(member, "h", before)


def test_a_file_that_only_grows_is_stored_as_it_was(upload, member, tmp_path):
    (tmp_path / "in").write_bytes(bytes(24 * MIB))
    assert upload(lambda: Fault(lambda: grow(tmp_path / "in"), MIB))("file", "h").status == 0
    expect(member, "h", bytes(24 * MIB))


def test_a_file_that_is_replaced_by_a_rename_is_stored_as_it_was(upload, member, tmp_path):
    (tmp_path / "in").write_bytes(bytes(24 * MIB))
    (tmp_path / "next").write_bytes(b"next")
    assert upload(lambda: Fault(lambda: (tmp_path / "next").rename(tmp_path / "in"), MIB))("file", "h").status == 0
    expect(member, "h", bytes(24 * MIB))
