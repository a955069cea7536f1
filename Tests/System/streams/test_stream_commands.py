"""raftctl with logs that are written live or closed."""

import re
from contextlib import closing
from signal import SIGSTOP

import pytest
from testbed.support.callers import api
from testbed.support.streams import bind, stream, write
from testbed.support.waiting import eventually


@pytest.fixture
def follow(raftctl, cleanup):
    """Starts `raftctl log --follow`, and waits for token-0."""

    def start(name):
        command = cleanup.enter_context(closing(raftctl.start("log", name, "--follow")))
        command.wait_for("token-0")
        return command

    return start


def tokens(command):
    return list(map(int, re.findall(r"token-(\d+)", command.output)))


def test_follow_succeeds_only_if_the_log_is_complete(node, raftctl, follow):
    raftctl.connect(node)
    caller = api(node)
    leases = {name: bind(caller, name, "token-0") for name in "abcd"}
    commands = complete, stopped, lost, truncated = list(map(follow, leases))
    write(caller, "a", "token-1", lease=leases["a"], close={"reason": "done"})
    write(caller, "b", "token-1", lease=leases["b"])
    write(caller, "b", close={"reason": "too long"})
    write(caller, "c", "token-1", lease=leases["c"])
    assert caller.ask("DELETE", f"/v1/leases/c?token={leases['c']}").status == 200
    write(caller, "d", "token-8", "token-9", lease=leases["d"], truncate=0, close=True)
    assert [command.wait() for command in commands] == [0, 1, 1, 1]
    assert tokens(complete) == tokens(stopped) == tokens(lost) == [0, 1]
    assert tokens(truncated) == [0]
    assert "stopped" in stopped.output and "too long" in stopped.output
    assert "writer" in lost.output
    assert [follow(name).wait() for name in "abc"] == [0, 1, 1]


@pytest.mark.parametrize(
    "fault",
    [pytest.param("kill", marks=pytest.mark.extended), pytest.param("pause", marks=pytest.mark.nightly(job="faults"))],
)
def test_follow_fails_over(cluster, raftctl, follow, fault):
    """Each node fails in turn."""
    raftctl.connect(*cluster.nodes)
    write(api(cluster.nodes[0]), "reply", "token-0")
    command = follow("reply")
    for number, node in enumerate(cluster.nodes, 1):
        node.kill() if fault == "kill" else node.send_signal(SIGSTOP)
        survivor = api(cluster.nodes[number % 3])
        eventually("a leader", lambda survivor=survivor: survivor.put("key", "").status in (200, 201))
        write(survivor, "reply", f"token-{number}")
        command.wait_for(f"token-{number}", seconds=300)
        node.kill()
        cluster.start([node])
    write(api(cluster.wait_leader()), "reply", close=True)
    assert (command.wait(), tokens(command)) == (0, [0, 1, 2, 3])


def test_closed_logs_survive_export_and_import(node, raftctl):
    raftctl.connect(node)
    caller = api(node)
    write(caller, "log-complete", "one", close=True)
    write(caller, "log-empty", close={"reason": "nothing to say"})
    write(caller, "log-long", *range(1000))
    write(caller, "log-long", *range(1000), close=True)
    bind(caller, "log-stopped", "one")
    write(caller, "log-stopped", close={"reason": "arrêté"})
    bind(caller, "log-unfinished", "one")

    def logs():
        listed = node.get("/v1/sessions?detail=true").json()["sessions"]
        return [(log["name"], log["closed"], node.get(stream(log["name"])).json()) for log in listed]

    before = logs()
    assert [closed and closed["stopped"] for _, closed, _ in before] == [False, False, False, True, None]
    raftctl("backup", "file")
    exported = raftctl("export").data
    assert raftctl("export", "--from", "file").data == exported
    assert caller.ask("DELETE", "/v1/sessions?prefix=log-").json()["deleted"] == 5
    # The second import finds the closed logs, as after an interruption.
    for _ in range(2):
        raftctl.load(exported)
        assert logs() == before
    assert caller.ask("POST", "/v1/sessions/log-complete", json={"append": [{"data": 1}]}).code == "log_closed"
