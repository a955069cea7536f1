"""The signals that are not meant to end a node."""

from signal import SIGHUP, SIGTERM, Signals

from testbed.ports import free_ports
from testbed.support.callers import Caller
from testbed.support.nodes import start
from testbed.support.waiting import wait_logged

HARMLESS = "HUP USR1 USR2 ALRM VTALRM PROF POLL PIPE PWR STKFLT XFSZ TTOU RTMIN RTMAX"


def test_only_what_asks_for_its_end_ends_a_node(programs, spawn, tmp_path):
    (port,) = free_ports(1)
    node = spawn(programs.raftd, "--http-port", port, "--session-db-path", tmp_path)
    # Its first line is the earliest sign that it runs.
    for sign in ["\n", " ready "]:
        node.wait_for(sign)
        for name in HARMLESS.split():
            node.process.send_signal(Signals[f"SIG{name}"])
    node.wait_for("reloaded the configuration: log level info")
    assert Caller(port).ask("GET", "/livez").status == 200
    node.process.send_signal(SIGTERM)
    assert node.wait() == 0


def test_a_hang_up_reads_the_log_level_again(new_node, tmp_path):
    file = tmp_path / "raftd.json"
    file.write_text('{"log-level": "info"}')
    node = new_node("--config", str(file))
    start(node)
    for text, news in [
        (
            '{"log-level": "error", "snapshot-entries": 7}',
            "log level error, previously info; other changes take effect at the next start\n",
        ),
        (
            '{"log-level": "loud"}',
            f"reload failed, and the configuration is unchanged: {file}: log-level loud is unknown",
        ),
        ("{}", "log level info, previously error\n"),
    ]:
        file.write_text(text)
        node.send_signal(SIGHUP)
        wait_logged(node, news)
    assert node.stop() == 0
