"""scripts/cluster keeps its promises."""

from signal import SIGINT

from testbed.ports import free_base
from testbed.programs import REPOSITORY
from testbed.support.callers import Caller
from testbed.support.commands import output_of, run
from testbed.support.waiting import eventually

SCRIPT = REPOSITORY / "scripts/cluster"
OFFSETS = [1, 2, 3, 1001, 1002, 1003]


def test_the_cluster_stays_up_until_control_c(spawn, tmp_path):
    base = free_base(OFFSETS)
    script = spawn(SCRIPT, "--base-port", base, "--data", tmp_path)
    script.wait_for("Ctrl-C stops them.")
    assert f"http://127.0.0.1:{base + 1001}/ui\n" in script.output
    # With the default election timeouts, a busy machine may be without a leader.
    answer = eventually("a leader", lambda: (read := Caller(base + 1002).get("greeting")).status < 500 and read)
    assert answer.text == "hello"
    status, output = run(SCRIPT, "--base-port", base)
    assert status == 1 and "occupied" in output
    script.process.send_signal(SIGINT)
    assert script.wait() == 0, script.output
    assert "All nodes are stopped." in script.output


def test_the_demo_kills_the_leader_and_keeps_the_key(tmp_path):
    output = output_of(SCRIPT, "--demo", "--base-port", free_base(OFFSETS), "--data", tmp_path, seconds=120)
    assert "The greeting is still there: hello" in output
    assert "has caught up" in output
