"""The checkers of the testbed's write loads detect a planted lost write."""

from random import Random

import pytest
from testbed.bystanders import LOG, Bystanders
from testbed.client import Access
from testbed.linearizability.load import Load
from testbed.recorder import Background, Recorder
from testbed.support.callers import api
from testbed.support.healing import Workload
from testbed.support.waiting import eventually
from testbed.workload import BackgroundWriter, Connection, Model


def lose(node, path):
    assert api(node).ask("DELETE", path).status == 200


def test_the_recorder_expects_the_last_acknowledged_value():
    recorder = Recorder()
    recorder.record("key", 0, value="new", revision=2)
    recorder.record("key", 0, value="old", revision=1)
    recorder.record("rejected", 0, status=503, value="value")
    assert recorder.lost({"key": "new"}.get) == recorder.lost({"key": "old"}.get, revision=1) == []
    assert recorder.lost({"key": "old"}.get) == recorder.lost({}.get) == ["key"]


def test_the_error_of_a_job_is_raised():
    with pytest.raises(ZeroDivisionError), Background(lambda: 1 / 0):
        pass


def test_the_history_check(started_cluster):
    cluster = started_cluster("--peers", "", count=1)
    with Load(cluster, cluster.nodes, clients=1, rate=100, seed=1) as load:
        eventually("a write", lambda: load.acknowledged)
    assert load.verify() == []
    lose(cluster.nodes[0], load.acknowledged[0].name)
    assert load.verify() != []


@pytest.mark.parametrize("kind", ["key", "entry", "heap"])
def test_the_healing_workload(node, kind):
    workload = Workload()
    with workload.running([node]):
        pass
    workload.verify(node)
    workload.record(f"load0-{kind}-unsent", 0, value=hash("value"))
    with pytest.raises(AssertionError, match="unsent"):
        workload.verify(node)


def test_the_backup_workload(node):
    connection = Connection([node], Access())
    writer = BackgroundWriter(connection)
    model = Model()
    model.write(connection, 1, Random(1))
    lose(node, "/v1/kv/busy/1")
    lose(node, "/v1/kv/shared/0")
    assert list(writer.differences(connection, 1)) == ["/v1/kv/busy/1 differs"]
    assert list(model.differences(connection)) == ["/v1/kv/shared/0 differs"]


def test_the_bystanders(node):
    with Bystanders([node.client_port] * 3, pause_seconds=0.01) as bystanders:
        lose(node, f"/v1/sessions/{LOG}")
    assert "expected entry" in bystanders.violations[0]
