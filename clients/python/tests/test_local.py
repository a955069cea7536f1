"""raftd.local(): nodes that belong to a program."""

import asyncio
import os
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
import raftd
from raftd import LocalClusterError
from testbed.programs import Programs


@pytest.fixture(autouse=True)
def temporary(programs: Programs, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The directory in which temporary clusters are created."""
    (tmp_path / "tmp").mkdir()
    monkeypatch.setenv("TMPDIR", str(tmp_path / "tmp"))
    monkeypatch.setenv("RAFTD_BIN_DIR", str(programs.raftd.parent))
    return tmp_path / "tmp"


def nodes_in(directory: Path) -> list[int]:
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            if f"--session-db-path={directory}".encode() in (process / "cmdline").read_bytes():
                found.append(int(process.name))
    return found


def supervisor_of(node: int) -> int:
    return int(Path(f"/proc/{node}/stat").read_text().rpartition(")")[2].split()[1])


def wait_until_gone(directory: Path) -> None:
    for _ in range(3000):
        if not nodes_in(directory) and not any(directory.iterdir()):
            return
        time.sleep(0.01)
    pytest.fail(f"left: {nodes_in(directory)} {list(directory.iterdir())}")


def value_of(client: raftd.Client, key: str) -> bytes | None:
    found = client.get(key)
    return found.value if found else None


def test_three_nodes_survive_kills_and_restarts(temporary: Path) -> None:
    with raftd.local(nodes=3) as cluster:
        assert cluster.nodes == ["node1", "node2", "node3"]
        cluster.client.put("key", "before")
        first = cluster.kill_leader()
        assert len(nodes_in(temporary)) == 2
        assert value_of(cluster.client, "key") == b"before"
        cluster.client.put("key", "after")
        second = cluster.kill_leader()
        assert second != first
        with pytest.raises(LocalClusterError, match="1 of 3 nodes running"):
            cluster.leader()
        (third,) = set(cluster.nodes) - {first, second}
        cluster.restart(third)
        cluster.restart(first)
        with raftd.Client(cluster.endpoints[cluster.nodes.index(first)]) as direct:
            assert value_of(direct, "key") == b"after"
        with pytest.raises(ValueError, match="the nodes are node1, node2, node3"):
            cluster.kill("node4")
    assert not nodes_in(temporary) and not any(temporary.iterdir())
    with pytest.raises(LocalClusterError, match="is closed"):
        cluster.restart(first)


def test_asyncio(temporary: Path) -> None:
    async def program() -> None:
        async with raftd.local() as cluster:
            revision = await cluster.client.put("key", "value")
            await cluster.restart(await cluster.kill_leader())
            assert await cluster.client.get("key") == raftd.KeyValue("key", b"value", revision)

    asyncio.run(program())
    assert not nodes_in(temporary) and not any(temporary.iterdir())


def test_a_data_directory_keeps_data_and_endpoints(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("RAFTD_CONFIG", str(tmp_path / "absent.json"))
    data = tmp_path / "new" / "data"
    with raftd.local(data_dir=data) as first:
        first.client.put("key", "kept")
    with raftd.local(data_dir=str(data)) as second:
        assert (second.endpoints, value_of(second.client, "key")) == (first.endpoints, b"kept")
        with pytest.raises(LocalClusterError, match="in use by another local cluster"):
            raftd.local(data_dir=data).leader()
    with pytest.raises(LocalClusterError, match="created with nodes=1"):
        raftd.local(nodes=3, data_dir=data).leader()
    port = int(first.endpoints[0].rpartition(":")[2])
    with socket.create_server(("127.0.0.1", port)), pytest.raises(LocalClusterError, match=f"needs port {port}"):
        raftd.local(data_dir=data).leader()
    (data / "local.json").unlink()
    with pytest.raises(LocalClusterError, match="did not create"):
        raftd.local(data_dir=data).leader()


PROGRAM = """
import os, sys, threading, raftd
clients = []
thread = threading.Thread(target=lambda: clients.append(raftd.local().client))
thread.start()
thread.join()
# An exiting thread may still hold a lock of OpenSSL, on which a forked child would hang at exit.
while os.path.exists(f"/proc/self/task/{thread.native_id}"):
    os.sched_yield()
if os.fork() == 0:
    sys.exit()
os.wait()
if os.fork() == 0:
    os.close(1)
    sys.stdin.read()
    os._exit(0)
print(clients[0].put("key", "value") > 0, flush=True)
sys.stdin.read()
"""
"""The cluster outlives the thread that started it and one forked child. Another child outlives the program."""


@pytest.mark.parametrize("kill", [os.kill, os.killpg])
def test_sigkill_leaves_nothing(temporary: Path, kill: Callable[[int, int], None]) -> None:
    command = [sys.executable, "-c", PROGRAM]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, process_group=0) as program:
        assert program.stdout and program.stdout.readline() == b"True\n"
        assert len(nodes_in(temporary)) == 1
        kill(program.pid, signal.SIGKILL)
        wait_until_gone(temporary)


def test_nodes_die_with_their_supervisor(temporary: Path) -> None:
    with raftd.local() as cluster:
        (node,) = nodes_in(temporary)
        os.kill(supervisor_of(node), signal.SIGKILL)
        with pytest.raises(LocalClusterError, match="supervisor process .* has exited"):
            cluster.leader()
    wait_until_gone(temporary)


def test_a_node_that_fails_to_start_is_quoted(temporary: Path) -> None:
    with pytest.raises(LocalClusterError, match="(?s)exited with status.*--no-such-flag"):
        raftd.local(nodes=3, flags=["--no-such-flag"]).leader()
    assert not nodes_in(temporary) and not any(temporary.iterdir())


def test_where_the_binary_is_found(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def fake(directory: Path, status: int) -> None:
        directory.mkdir(parents=True)
        (directory / "raftd").write_text(f"#!/bin/sh\nexit {status}\n")
        (directory / "raftd").chmod(0o755)

    def fails_with(message: str) -> None:
        with pytest.raises(LocalClusterError, match=message):
            raftd.local().leader()

    monkeypatch.delenv("RAFTD_BIN_DIR")
    monkeypatch.setenv("PATH", str(tmp_path / "path"))
    fails_with("pip install raftd_server")
    fake(tmp_path / "path", 11)
    fails_with("status 11")
    fake(tmp_path / "raftd_server" / "bin", 12)
    (tmp_path / "raftd_server" / "__init__.py").touch()
    monkeypatch.syspath_prepend(tmp_path)
    fails_with("status 12")
    monkeypatch.setenv("RAFTD_BIN_DIR", str(tmp_path / "chosen"))
    fails_with("has no raftd binary")
    fake(tmp_path / "chosen", 13)
    fails_with("status 13")


@pytest.mark.parametrize(
    "arguments", [{"nodes": 0}, {"nodes": "3"}, {"flags": "--insecure"}, {"timeout": 0}, {"data_dir": ""}]
)
def test_bad_arguments_are_named(arguments: dict[str, Any]) -> None:
    with pytest.raises((TypeError, ValueError), match=f"^{next(iter(arguments))} "):
        raftd.local(**arguments)
